// Provides the Kubernetes binaries for tests and benchmarks, which find them through KUBEBUILDER_ASSETS.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { at, cache } from './project.mjs'
import { run, Stop } from './run.mjs'

/**
 * - `prebuilt`: conda-forge's packages. Their etcd 3.4 lacks the progress requests that streaming lists need.
 * - `current-etcd`: the same, with an etcd that Go compiles in two minutes.
 * - `newest`: the versions in go.mod, which Go compiles in a quarter of an hour.
 * @typedef {'prebuilt' | 'current-etcd' | 'newest'} Distribution
 */

const condaPackages = [
  'kubernetes-server=1.34.3',
  'kubernetes-node=1.34.3',
  'kubernetes-client=1.34.3',
  'etcd=3.4.16',
  // The tests' usual Helm is version 4.
  'kubernetes-helm=3.19.0',
]
const source = at('test/support/kubernetes')
const programs = [
  'kube-apiserver',
  'kube-controller-manager',
  'kube-proxy',
  'kube-scheduler',
  'kubeadm',
  'kubectl',
  'kubelet',
]

/** Each installer fills `bin` below its folder. @type {Record<Distribution, (folder: string) => Promise<void>>} */
const installers = {
  prebuilt: folder =>
    must('micromamba', [
      'create',
      '--yes',
      '--prefix',
      folder,
      '--override-channels',
      '--channel',
      'conda-forge',
      ...condaPackages,
    ]),

  async 'current-etcd'(folder) {
    const prebuilt = await installKubernetes('prebuilt')
    await must('go', [
      'build',
      '-ldflags',
      '-s -w',
      '-o',
      join(folder, 'bin/etcd'),
      'go.etcd.io/etcd/server/v3',
    ])
    for (const name of [...programs, 'helm']) symlinkSync(join(prebuilt, name), join(folder, 'bin', name))
  },

  async newest(folder) {
    const [, version = ''] =
      /k8s\.io\/kubernetes v(\S+)/.exec(readFileSync(join(source, 'go.mod'), 'utf8')) ?? []
    const [gitMajor, gitMinor] = version.split('.')
    const flags = Object.entries({ gitVersion: `v${version}`, gitMajor, gitMinor }).map(
      ([name, value]) => `-X k8s.io/component-base/version.${name}=${value}`,
    )
    await must('go', [
      'build',
      '-ldflags',
      ['-s -w', ...flags].join(' '),
      '-o',
      join(folder, 'bin/kubernetes'),
      '.',
    ])
    for (const name of ['etcd', ...programs]) symlinkSync('kubernetes', join(folder, 'bin', name))
    symlinkSync(join(await installKubernetes('prebuilt'), 'helm'), join(folder, 'bin/helm'))
  },
}

/** @param {Distribution} distribution */
function folderOf(distribution) {
  const hash = createHash('sha256').update(condaPackages.join())
  for (const file of ['go.mod', 'main.go']) hash.update(readFileSync(join(source, file)))
  return cache('carillon', `kubernetes-${distribution}-${hash.digest('hex').slice(0, 16)}`)
}

/**
 * The folder with the binaries: the one that the user names, or else an earlier installation.
 * @param {Distribution} distribution
 */
export function installedKubernetes(distribution) {
  const { KUBEBUILDER_ASSETS: named, INIT_CWD = '' } = process.env
  const bin = named ? resolve(INIT_CWD, named) : join(folderOf(distribution), 'bin')
  const absent = ['kube-apiserver', 'etcd'].find(name => !existsSync(join(bin, name)))
  if (named && absent) throw new Stop(`KUBEBUILDER_ASSETS: ${bin} has no ${absent}.`, 2)
  return absent ? undefined : bin
}

/**
 * Returns the folder with the binaries, and installs them if necessary.
 * @param {Distribution} distribution
 */
export async function installKubernetes(distribution) {
  const installed = installedKubernetes(distribution)
  if (installed !== undefined) return installed
  const folder = folderOf(distribution)
  console.log(`Installing Kubernetes (${distribution})`)
  mkdirSync(cache('carillon'), { recursive: true })
  const scratch = mkdtempSync(`${folder}.`)
  try {
    await installers[distribution](join(scratch, 'new'))
    // A concurrent run may have finished first.
    if (!existsSync(folder)) renameSync(join(scratch, 'new'), folder)
  } finally {
    rmSync(scratch, { recursive: true })
  }
  return join(folder, 'bin')
}

/**
 * @param {string} command
 * @param {readonly string[]} args
 */
async function must(command, args) {
  const { code, output } = await run(command, args, { cwd: source, capture: true })
  if (code === 0) return
  const cause = code === 127 ? 'is not on the PATH' : `exited with ${code}`
  throw new Stop(
    `${output}Cannot install Kubernetes: ${command} ${cause}. To use your own binaries, set KUBEBUILDER_ASSETS to their folder.`,
  )
}
