import { cpSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { defined } from '../lib/defined.mjs'
import { nodeBinary, releases } from '../lib/node-binaries.mjs'
import { at } from '../lib/project.mjs'
import { Stop } from '../lib/run.mjs'
import { unpackDebian } from './debian.mjs'
import { baseImage, isCopied, stages } from './dockerfile.mjs'
import { must } from './must.mjs'
import { buildArgument } from './name.mjs'

/** @import { Instruction, Stage } from './dockerfile.mjs' */

/**
 * Maps OCI and Debian architecture names to Node's.
 *
 * @type {Record<string, string>}
 */
const architectures = { amd64: 'x64', arm64: 'arm64' }

/** The OCI name of this machine's architecture. */
export const ownArchitecture =
  Object.keys(architectures).find(name => architectures[name] === process.arch) ?? process.arch

/**
 * Executes deploy/Dockerfile without a container engine or an image registry. For each architecture, returns
 * the image configuration and the root file system, which is a subfolder of `folder`.
 *
 * @param {{ folder: string, architectures?: string[] | undefined }} options
 */
export async function followDockerfile({ folder, architectures: wanted = [ownArchitecture] }) {
  if (process.getuid?.() !== 0)
    throw new Stop('Without docker, podman or buildah only root can build the image.')
  for (const name of wanted)
    if (!Object.hasOwn(architectures, name))
      throw new Stop(`Unsupported architecture ${name}. Use ${Object.keys(architectures).join(' or ')}.`)
  const [build, final] = stages()
  const { major, suite } = baseImage()
  const node = await nodeFor(major, process.arch)
  const work = join(folder, 'build')
  const program = join(folder, 'program')
  for (const path of [work, program]) mkdirSync(path)
  writeFileSync(
    join(work, 'script'),
    [prepare, await buildArgument(), ...build.instructions.map(buildStep), finish].join('\n'),
  )
  cpSync(at(), join(work, 'context'), {
    recursive: true,
    filter: path => path === at() || isCopied(relative(at(), path)),
  })
  // A private mount namespace releases the mounts when the build exits.
  const unshareFlags = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
  await must('unshare', [...unshareFlags, 'sh', '-e', join(work, 'script'), work, program, node])
  rmSync(work, { recursive: true })
  await restoreOwnership()
  const images = []
  for (const architecture of wanted) {
    const system = join(folder, `system-${architecture}`)
    const root = join(folder, architecture)
    mkdirSync(join(system, 'usr/local/bin'), { recursive: true })
    await unpackDebian({ suite, architecture, root: system })
    const path = await nodeFor(major, architectures[architecture])
    cpSync(path, join(system, 'usr/local/bin/node'))
    cpSync(join(dirname(path), '../LICENSE'), join(system, 'usr/local/LICENSE'))
    await must(process.execPath, [at('scripts/image/root.mjs'), system, program, root])
    rmSync(system, { recursive: true })
    images.push({ architecture, root, config: configuration(final) })
  }
  return images
}

/** Returns node_modules to the owner of the clone. After a sudo run in a fresh clone, root would own it. */
async function restoreOwnership() {
  const { uid, gid } = statSync(at())
  if (uid === 0) return
  const args = ['--recursive', '--no-dereference', '--from=0', `${uid}:${gid}`, at('node_modules')]
  await must('chown', args)
}

/**
 * Returns the path of the Node binary that corresponds to the base image `node:<major>-…`.
 *
 * @param {string} major
 * @param {string} arch
 */
async function nodeFor(major, arch) {
  const { path, reason } = await nodeBinary(
    defined(
      releases.find(release => release.startsWith(`${major}.`)),
      `Node ${major} in scripts/lib/node-binaries.mjs`,
    ),
    arch,
  )
  if (path === undefined) throw new Stop(reason)
  return path
}

/** The build runs on an overlay of this machine's root file system. All writes go to a tmpfs upper layer. */
const prepare = `work=$1 program=$2 node=$3
mkdir "$work/layer"
mount -t tmpfs tmpfs "$work/layer"
cd "$work/layer"
mkdir upper work merged
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work merged
mount --rbind /dev merged/dev
mount -t proc proc merged/proc
# resolv.conf may be a symlink into /run, which the overlay does not include.
cat /etc/resolv.conf > resolv.conf
rm -f merged/etc/resolv.conf
mv resolv.conf merged/etc/
mkdir -p merged/usr/local/bin
cp "$node" merged/usr/local/bin/node
cp "$(dirname "$node")/../LICENSE" merged/usr/local/LICENSE
export PATH="/usr/local/bin:$PATH"`

/** @param {string} text */
const quoted = text => `'${text.replaceAll("'", `'\\''`)}'`

/** @param {Instruction} instruction */
function buildStep({ word, rest }) {
  if (word === 'WORKDIR') return `folder=${rest}; mkdir -p "merged$folder"`
  if (word === 'ARG') return `export ${rest}`
  if (word === 'COPY') return 'cp -a "$work/context/." "merged$folder"'
  if (word === 'RUN') return `chroot merged sh -ec ${quoted(`cd "$1"; ${rest}`)} sh "$folder"`
  throw new Stop(`The first stage of deploy/Dockerfile has ${word}, which needs docker, podman or buildah.`)
}

/**
 * Exports only the program. The Dockerfile's last step used this machine's libraries, so the root file system
 * is rebuilt per architecture.
 */
const finish = 'cp -a merged/carillon/. "$program"'

/** @param {Stage} stage */
function configuration({ instructions }) {
  /** @param {string} word */
  const valuesOf = word =>
    instructions.filter(instruction => instruction.word === word).map(({ rest }) => rest)
  return {
    Env: valuesOf('ENV'),
    User: valuesOf('USER').at(-1),
    Entrypoint: JSON.parse(defined(valuesOf('ENTRYPOINT').at(-1), 'ENTRYPOINT in deploy/Dockerfile')),
  }
}
