// An interrupted test process cannot dispose of its lab. Its network namespaces and tmpfs mounts are recognised by
// their names, which contain its PID: `carillon-LAB-PID-PART`.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { run } from './run.mjs'

const namespaces = () => (existsSync('/run/netns') ? readdirSync('/run/netns') : [])

/** The source and the target of each mount. */
const mounts = () =>
  readFileSync('/proc/mounts', 'utf8')
    .split('\n')
    .map(line => line.split(' ', 2))

/** A lab's name may contain other numbers, so none of them may be a running process. @param {string} name */
function isAbandoned(name) {
  const pids = name.match(/(?<=^carillon-.+-)\d+(?=-)/g)
  return pids?.every(pid => !existsSync(`/proc/${pid}`)) ?? false
}

/**
 * Runs tests, and then removes the labs that have appeared meanwhile and whose test process has exited.
 * @template T
 * @param {() => Promise<T>} tests
 */
export async function withLabCleanup(tests) {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return await tests()
  const earlier = new Set([...namespaces(), ...mounts().map(([source]) => source)])
  const result = await tests()
  /** @param {string} name */
  const isLeftOver = name => !earlier.has(name) && isAbandoned(name)
  for (const name of namespaces().filter(isLeftOver)) {
    const { code, output } = await run('ip', ['netns', 'pids', name], { capture: true })
    if (code !== 0) continue
    await run('kill', ['-KILL', ...(output.match(/^\d+$/gm) ?? [])], { capture: true })
    await run('ip', ['netns', 'del', name])
  }
  for (const [source = '', target = ''] of mounts())
    if (isLeftOver(source)) await run('umount', ['--lazy', target])
  return result
}
