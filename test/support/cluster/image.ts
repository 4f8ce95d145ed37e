import { execFile } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { promisify } from 'node:util'

interface Debian {
  unpackDebian(what: { suite: string; architecture: string; root: string }): Promise<void>
}
interface Archives {
  writeArchive(what: {
    file: string
    names: readonly string[]
    images: readonly { readonly architecture: string; readonly root: string; readonly config: object }[]
    compression: 'zstd' | undefined
  }): Promise<void>
}

const buildMs = 5 * 60_000

const architecture = process.arch === 'x64' ? 'amd64' : process.arch

/** The URL of a file in `scripts`. */
export const script = (path: string): URL => new URL(`../../../scripts/${path}`, import.meta.url)
const { unpackDebian } = (await import(script('image/debian.mjs').href)) as Debian
const { writeArchive } = (await import(script('image/archive.mjs').href)) as Archives

/** Builds Carillon's image without a container engine, and returns the path of its archive in `folder`. */
export async function buildCarillonImage(folder: string): Promise<string> {
  const file = join(folder, 'carillon.tar')
  const words = [script('image.mjs').pathname, '--with', 'none', '--save', file]
  await promisify(execFile)(execPath, words, { timeout: buildMs, maxBuffer: 1 << 26 })
  return file
}

/** Builds archives for `ctr images import`: Carillon's image and a pause image. */
export async function buildImages(folder: string): Promise<readonly string[]> {
  return [await buildCarillonImage(folder), await buildPauseImage(folder)]
}

/** Builds the image of the Pods' sandboxes, and returns the path of its archive in `folder`. */
export function buildPauseImage(folder: string): Promise<string> {
  const root = join(folder, 'pause')
  mkdirSync(root)
  return writeImages(root, ['localhost/pause:1'], { Entrypoint: ['/bin/sleep', 'infinity'] })
}

/** Unpacks a minimal Debian into `root` and writes the directory as an image archive with these names. */
export async function writeImages(root: string, names: readonly string[], config = {}): Promise<string> {
  await unpackDebian({ suite: 'bookworm', architecture, root })
  return writeImage(root, names, config, 'zstd')
}

/** Writes the directory `root` as an image archive with these names, and returns the archive's path. */
export async function writeImage(
  root: string,
  names: readonly string[],
  config: object,
  compression?: 'zstd',
): Promise<string> {
  const file = `${root}.tar`
  await writeArchive({ file, names, images: [{ architecture, root, config }], compression })
  return file
}
