// Bundles the dashboard into dist/bundle: HTML, script, style sheet and icon. Fails if the bundle exceeds
// `maxBytes`.
import { copyFileSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

/** Size limit for all files together. */
const maxBytes = 150_000

/** @param {...string} parts */
const at = (...parts) => join(fileURLToPath(new URL('..', import.meta.url)), ...parts)
const out = at('dist/bundle')

mkdirSync(out, { recursive: true })
const { metafile } = await build({
  absWorkingDir: at(),
  entryPoints: [
    { in: 'src/page/main.tsx', out: 'page' },
    { in: 'src/page/style/page.css', out: 'page' },
  ],
  outdir: out,
  bundle: true,
  metafile: true,
  format: 'esm',
  target: ['chrome123', 'firefox120', 'safari17.5'],
  minify: true,
  jsx: 'automatic',
  jsxImportSource: 'preact',
  legalComments: 'eof',
  logLevel: 'warning',
})
for (const name of ['index.html', 'icon.svg']) copyFileSync(at('src/page', name), join(out, name))

// For the notices file.
mkdirSync(at('build'), { recursive: true })
writeFileSync(at('build/bundled.json'), JSON.stringify(Object.keys(metafile.inputs)))

const bytes = readdirSync(out).reduce((sum, name) => sum + statSync(join(out, name)).size, 0)
if (bytes > maxBytes) {
  console.error(`The dashboard bundle has ${bytes} bytes, which exceeds the limit of ${maxBytes}.`)
  process.exitCode = 1
}
