import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execute } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'

const root = '/sys/fs/cgroup'
const controllers = ['cpu', 'cpuacct', 'cpuset', 'memory', 'devices', 'freezer', 'blkio', 'pids', 'systemd']

/** Creates the parent cgroup for a kubelet's Pods, under cgroup v1 or v2. */
export function addControlGroup(name: string): void {
  const available = join(root, 'cgroup.controllers')
  if (existsSync(available)) {
    mkdirSync(join(root, name))
    const all = readFileSync(available, 'utf8').trim().split(' ')
    const on = all.map(one => `+${one}`).join(' ')
    for (const folder of [root, join(root, name)]) writeFileSync(join(folder, 'cgroup.subtree_control'), on)
    return
  }
  for (const controller of controllers.filter(one => existsSync(join(root, one)))) {
    const folder = join(root, controller, name)
    mkdirSync(folder, { recursive: true })
    // These files are empty in a new cgroup, which cannot accept processes until they are set.
    for (const file of controller === 'cpuset' ? ['cpuset.cpus', 'cpuset.mems'] : [])
      writeFileSync(join(folder, file), readFileSync(join(root, controller, file)))
  }
}

/** Creates the cgroup for a node's system programs, a sibling of the Pods' cgroup, and returns its `cgroup.procs` file. */
export function systemGroup(name: string): string {
  const folder = existsSync(join(root, 'cgroup.controllers')) ? root : join(root, 'cpu')
  mkdirSync(join(folder, `${name}-system`), { recursive: true })
  return join(folder, `${name}-system`, 'cgroup.procs')
}

/** Stops or resumes all Pods of a node. */
export function freezePods(name: string, isFrozen: boolean): void {
  if (existsSync(join(root, 'cgroup.controllers')))
    writeFileSync(join(root, name, 'cgroup.freeze'), isFrozen ? '1' : '0')
  else writeFileSync(join(root, 'freezer', name, 'freezer.state'), isFrozen ? 'FROZEN' : 'THAWED')
}

/** Removes a node's Pod and system cgroups recursively, once their processes have exited. */
export async function removeControlGroups(name: string): Promise<void> {
  const folders = [root, ...controllers.map(one => join(root, one))].flatMap(one => [
    join(one, name),
    join(one, `${name}-system`),
  ])
  await eventually(`the control groups of ${name} to be empty`, async () => {
    const left = folders.filter(existsSync)
    if (left.length === 0) return true
    await execute('find', [...left, '-depth', '-type', 'd', '-exec', 'rmdir', '{}', '+'])
    return undefined
  })
}
