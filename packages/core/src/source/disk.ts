import type { Buffer } from 'node:buffer'
import { constants, existsSync } from 'node:fs'
import { access, lstat, statfs } from 'node:fs/promises'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { containsNul } from '@carillon/model/unstable'
import { CarillonError } from '@carillon/runtime'
import { checkArgument, checkKnownOptions, checkSwitch, whyUnreadable } from '@carillon/runtime/unstable'
import { fileProblem } from './file-problem.ts'
import type { ManifestFile, ManifestFiles } from './files.ts'
import { Inputs, identityOfPath, isStandardInput, nameOfInput, readHead, TooLarge } from './input.ts'
import { listManifests } from './list-manifests.ts'
import { decodeText } from './text/decode.ts'
import type { TextPlace } from './text/text-place.ts'

/** Milliseconds between checks whether a deleted path exists again. */
const deletedPollMs = 500

const unreadable = (path: string, error: unknown): CarillonError => {
  const errno = (error as NodeJS.ErrnoException | undefined)?.code
  const why = errno === 'ENOENT' ? 'there is no such file or folder' : whyUnreadable(error)
  return new CarillonError(
    'SOURCE_UNREADABLE',
    `cannot read ${path}: ${why}`,
    { path, errno },
    { cause: error },
  )
}

/** Represents a file that exists but cannot be used as text. */
const unusable = (path: string, why: string, place?: TextPlace): ManifestFile => ({
  path,
  text: '',
  problem: fileProblem(path, 'unreadableFile', why, place && { file: path, ...place }),
})

function decodedFile(path: string, bytes: Buffer): ManifestFile {
  const decoded = decodeText(bytes)
  if ('text' in decoded) return { path, text: decoded.text }
  const { invalid, hasNul, ...lossy } = decoded
  const why = hasNul ? containsNul : 'is not valid UTF-8: save it in that encoding'
  return { ...unusable(path, why, invalid), ...lossy }
}

/** Whether the directory entry exists, even as a dangling symlink. */
const isListed = (path: string): Promise<boolean> =>
  lstat(path).then(
    () => true,
    () => false,
  )

/** Returns a function that maps a changed path to the name that `read` uses for it, or to undefined if it is outside `paths`. */
function pathNamer(paths: readonly string[], recursive: boolean): (changed: string) => string | undefined {
  const known = paths.map(path => [resolve(path), path] as const)
  return changed => {
    const absolute = resolve(changed)
    // If a path is given in several spellings, `read` uses the first.
    for (const [absolutePath, path] of known) {
      if (absolute === absolutePath) return path
      const isWithin = recursive
        ? absolute.startsWith(absolutePath + sep)
        : dirname(absolute) === absolutePath
      if (isWithin) return join(path, relative(absolutePath, absolute))
    }
    return undefined
  }
}

/** Options of `manifestsOnDisk`. */
export interface DiskOptions {
  /** Whether folders are read with their sub-folders. @default false */
  readonly recursive?: boolean
}

/** Decides from the head of a large file whether the rest is read. */
export interface SizeScreen {
  /** A regular file with more bytes is screened, and its head has this many. */
  readonly maxBytes: number
  /** Returns what stands for the file, or undefined to read all of it. */
  substitute(head: ManifestFile): ManifestFile | undefined
}

/** Reads and watches manifest files and folders. "-" is standard input, which is read once. */
export function manifestsOnDisk(paths: readonly string[], options: DiskOptions = {}): ManifestFiles {
  checkArgument(Array.isArray(paths), 'manifestsOnDisk: paths', 'an array of paths')
  checkKnownOptions('manifestsOnDisk', options, ['recursive'])
  const { recursive = false } = options
  checkSwitch('manifestsOnDisk', 'recursive', recursive)
  return screenedFilesOnDisk(paths, { recursive })
}

/** As `manifestsOnDisk`, with a screen for large files. */
export function screenedFilesOnDisk(
  paths: readonly string[],
  { recursive = false, screen }: DiskOptions & { readonly screen?: SizeScreen },
): ManifestFiles {
  const inputs = new Inputs()
  const watched = paths.filter(path => !isStandardInput(path))

  async function readFileAt(path: string): Promise<ManifestFile | undefined> {
    const name = nameOfInput(path)
    try {
      const head = screen && (await readHead(path, screen.maxBytes))
      const substitute = head && screen.substitute(decodedFile(name, head))
      if (substitute) return substitute
      const { bytes, modifiedAt } = await inputs.read(path)
      const file = decodedFile(name, bytes)
      return file.problem ? file : { ...file, modifiedAt }
    } catch (error) {
      if (error instanceof TooLarge) return unusable(name, error.message)
      // A file may be deleted between listing and reading, which is an error only if it was named explicitly.
      if (!paths.includes(path) && !(await isListed(path))) return undefined
      throw unreadable(path, error)
    }
  }

  return {
    async read() {
      const files: ManifestFile[] = []
      const seen = new Set<string>()
      for (const path of paths) {
        const names = await listManifests(path, recursive).catch(error => {
          throw unreadable(path, error)
        })
        for (const name of names) {
          const identity = await identityOfPath(name)
          if (seen.has(identity)) continue
          seen.add(identity)
          const file = await readFileAt(name)
          if (file) files.push(file)
        }
      }
      return files
    },
    async watch(changed) {
      if (watched.length === 0) return async () => {}
      const { watch } = await import('chokidar')
      let unwatch = (): Promise<void> => Promise.resolve()
      let timer: NodeJS.Timeout | undefined
      let closed = false
      const nameOf = pathNamer(watched, recursive)
      const start = async (): Promise<void> => {
        const watcher = watch([...watched], {
          ignoreInitial: true,
          followSymlinks: true,
          ...(recursive ? {} : { depth: 1 }),
        })
        unwatch = () => watcher.close()
        watcher.on('all', (event, path) => {
          changed(nameOf(path))
          if ((event === 'unlink' || event === 'unlinkDir') && watched.includes(path)) pollForReturn()
        })
        // Running out of inotify watches must not stop a speaker. Periodic reads then pick up edits.
        watcher.on('error', () => changed())
        await new Promise<void>(resolve => watcher.once('ready', () => resolve()))
      }
      // A watch belongs to the inode, not to its name: a folder that is created again needs a new watch.
      const pollForReturn = (): void => {
        timer ??= setInterval(() => {
          if (!watched.every(path => existsSync(path))) return
          clearInterval(timer)
          timer = undefined
          void unwatch()
            .then(() => (closed ? undefined : start()))
            .then(() => changed())
        }, deletedPollMs)
      }
      await start()
      return () => {
        closed = true
        clearInterval(timer)
        return unwatch()
      }
    },
    async full(path) {
      try {
        const { blocks, bavail } = await statfs(path)
        if (blocks === 0 || bavail > 0) return false
        // Read-only images are always full, but nothing writes to them.
        await access(path, constants.W_OK)
        return true
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === 'EACCES'
      }
    },
  }
}
