import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { script, writeImage } from './image.ts'

interface Packing {
  packJoined(folder: string): Promise<string>
}

const { packJoined } = (await import(script('lib/pack-joined.mjs').href)) as Packing
const tsc = fileURLToPath(new URL('../../../node_modules/typescript/bin/tsc', import.meta.url))
const run = promisify(execFile)

/**
 * Builds an example's image as its Dockerfile does, but without a container engine or a registry. Node and its libraries come
 * from the archive of Carillon's image. Returns the path of the archive.
 */
export async function buildExampleImage(options: {
  readonly example: string
  readonly name: string
  readonly base: string
  /** An empty directory. */
  readonly folder: string
}): Promise<string> {
  const { example, name, base, folder } = options
  const root = join(folder, 'root')
  const app = join(root, 'app')
  mkdirSync(app, { recursive: true })
  await run('tar', ['-xf', base, '-C', folder])
  const [{ Layers }] = JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8'))
  await run('tar', ['-xf', join(folder, Layers[0]), '-C', root])
  // The Dockerfile's base image has none of these.
  for (const path of ['carillon', 'usr/local/bin/carillon', 'usr/local/bin/nft'])
    rmSync(join(root, path), { recursive: true, force: true })

  for (const file of readdirSync(example).filter(file => /(?<!\.test)\.(json|ts)$/.test(file)))
    cpSync(join(example, file), join(app, file))
  cpSync(await packJoined(folder), join(app, 'carillon.tgz'))
  const flags = ['--omit=dev', '--prefer-offline', '--no-audit', '--no-fund']
  await run('npm', ['install', ...flags], { cwd: app })
  // test/packages/packaging checks the types.
  const types = fileURLToPath(new URL('../../../node_modules/@types', import.meta.url))
  await run(execPath, [tsc, '--project', app, '--noCheck', '--typeRoots', types])
  // Node does not load these files, and every node would spend seconds unpacking them.
  await run('find', [app, '-type', 'f', '(', '-name', '*.ts', '-o', '-name', '*.map', ')', '-delete'])

  const [, entrypoint = ''] =
    /^ENTRYPOINT (.*)$/m.exec(readFileSync(join(example, 'Dockerfile'), 'utf8')) ?? []
  return writeImage(root, [name], { Entrypoint: JSON.parse(entrypoint), Env: ['PATH=/usr/local/bin'] })
}
