// npm run image -- [options] [-- arguments of the engine's build]: builds deploy/Dockerfile under the tags
// carillon:<version>-<commit> and carillon:<version>.
//   --save FILE               writes the image to an archive for import on the nodes. Without --save, the
//                             image is tested under the manifests' security context (requires root).
//   --platform linux/arm64    target platform. linux/amd64,linux/arm64 builds both and implies `--with none`.
//   --with docker|podman|buildah|none    container engine; `none` requires root on Debian or Ubuntu
//   --repository OWNER/NAME, --registry HOST    as for `npm run release`; only for a build without an engine
import './lib/node-version.mjs'
import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { writeArchive } from './image/archive.mjs'
import { buildWith, engines, saveWith, unpackWith, workingEngine } from './image/engines.mjs'
import { must } from './image/must.mjs'
import { reference, tags, usage } from './image/name.mjs'
import { followDockerfile } from './image/steps.mjs'
import { build } from './lib/build.mjs'
import { publicationOf, publicationOptions, setDefaultImage } from './lib/publication.mjs'
import { main, Stop } from './lib/run.mjs'
import { setUp } from './lib/setup.mjs'
import { summed, vitest } from './lib/vitest.mjs'

await main(async () => {
  const { save, platform, with: wanted, extra, publication } = parseOptions()
  const isMultiPlatform = platform?.includes(',') === true
  if (isMultiPlatform && (wanted ?? 'none') !== 'none')
    throw new Stop(`${wanted} builds one platform at a time. Omit --with for a multi-platform image.`, 2)
  const engine =
    isMultiPlatform || wanted === 'none'
      ? undefined
      : await workingEngine(wanted === undefined ? engines : [wanted])
  if (engine === undefined && wanted !== undefined && wanted !== 'none')
    throw new Stop(`${wanted} is not available: "${wanted} version" failed.`)
  if (engine === undefined && save === undefined)
    throw new Stop(
      `No container engine is available (${engines.join(', ')}). To build an archive without an engine: npm run image -- --save FILE`,
    )
  if (engine === undefined && extra.length > 0)
    throw new Stop(`The arguments ${extra.join(' ')} require a container engine.`, 2)
  if (engine !== undefined && publication !== undefined) throw new Stop('--repository needs --with none.', 2)
  const [tag, ...others] = await tags()
  const names = [tag, ...others].map(reference)
  // The published chart and `control-plane` use this name, also on nodes that import the archive.
  if (publication !== undefined) names.push(`${publication.image}:${publication.version}`)
  const folder = mkdtempSync(join(tmpdir(), 'carillon-image-'))
  try {
    if (engine !== undefined) await buildWith(engine, { names, platform, extra })
    if (save !== undefined) {
      mkdirSync(dirname(save), { recursive: true })
      if (engine === undefined) await saveWithoutEngine({ folder, names, platform, file: save, publication })
      else {
        const temporary = `${save}.${process.pid}`
        await saveWith(engine, names, temporary)
        renameSync(temporary, save)
      }
    }
    const code =
      engine !== undefined && save === undefined && platform === undefined
        ? await testImage({ engine, name: names[0], folder })
        : 0
    console.log(`\n${save === undefined ? '' : `Wrote ${save}; import it on every node.\n`}${usage(tag)}`)
    return code
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
})

function parseOptions() {
  try {
    const text = /** @type {const} */ ({ type: 'string' })
    const { values, positionals } = parseArgs({
      options: { with: text, save: text, platform: text, ...publicationOptions },
      allowPositionals: true,
    })
    // npm runs scripts in the repository root. Resolve the path against the user's working directory.
    if (values.save !== undefined) values.save = resolve(process.env.INIT_CWD ?? '', values.save)
    return { ...values, extra: positionals, publication: publicationOf(values) }
  } catch (error) {
    throw new Stop(/** @type {Error} */ (error).message, 2)
  }
}

/** @param {{ folder: string, names: string[], platform: string | undefined, file: string, publication: ReturnType<typeof publicationOf> }} options */
async function saveWithoutEngine({ folder, names, platform, file, publication }) {
  const architectures = platform?.split(',').map(entry => /^linux\/(\w+)$/.exec(entry)?.[1] ?? entry)
  const images = await followDockerfile({ folder, architectures })
  if (publication !== undefined)
    for (const { root } of images)
      setDefaultImage(join(root, 'carillon/packages/cli/package.json'), publication)
  await writeArchive({ file, names, images, compression: images.length > 1 ? 'gzip' : undefined })
}

/**
 * Tests the image under the security context of the Pods. Returns an exit code.
 *
 * @param {{ engine: string, name: string, folder: string }} options
 */
async function testImage({ engine, name, folder }) {
  await setUp(['lab', 'image'])
  await build()
  const root = join(folder, 'root')
  mkdirSync(root)
  await unpackWith(engine, name, root)
  console.log(`\n${name}, in MB:`)
  await must('du', ['--summarize', '--block-size=M', root])
  process.env.CARILLON_IMAGE_ROOT = root
  const { failed, skipped } = summed(
    await vitest(process.execPath, ['--project', 'hosts', 'test/namespaces/hosts/confined.test.ts']),
  )
  for (const { name, reason } of skipped) console.error(`Not run: ${name}: ${reason}`)
  return failed.length + skipped.length > 0 ? 1 : 0
}
