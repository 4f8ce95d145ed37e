import { createHash } from 'node:crypto'
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { transform } from 'esbuild'

const programs = new URL('./programs/', import.meta.url)
const cache = new URL('../../../node_modules/.cache/carillon/', import.meta.url)

const paths = new Map<string, Promise<string>>()

/** Transpiles `programs/<name>.ts` to JavaScript that imports the built packages, and returns its path. */
export function transpiled(name: string): Promise<string> {
  let path = paths.get(name)
  if (!path) {
    path = transpile(name)
    paths.set(name, path)
  }
  return path
}

async function transpile(name: string): Promise<string> {
  const text = await readFile(new URL(`${name}.ts`, programs), 'utf8')
  const { code } = await transform(text, { loader: 'ts', target: 'es2023' })
  const hash = createHash('sha256').update(code).digest('hex').slice(0, 16)
  // The file must be inside the project folder, so that Node resolves the packages.
  const file = fileURLToPath(new URL(`${name}-${hash}.mjs`, cache))
  const unfinished = `${file}.${process.pid}`
  await mkdir(cache, { recursive: true })
  await writeFile(unfinished, code)
  await rename(unfinished, file)
  return file
}
