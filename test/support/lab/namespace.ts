import { execFileSync } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { getSystemErrorName } from 'node:util'
import { eventually } from '../../support/eventually.ts'

interface Netns {
  enter(fd: number): number
}

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const builder = here('../../../packages/sockets/scripts/build-native.mjs')
const addon = here('../../../node_modules/.cache/carillon/netns.node')

let loaded: { readonly netns: Netns; readonly home: number } | undefined
let current: number | undefined

/** The helper addon, and a descriptor of the original network namespace. */
function load(): { readonly netns: Netns; readonly home: number } {
  if (loaded) return loaded
  execFileSync(process.execPath, [builder], { stdio: ['ignore', 'ignore', 'inherit'] })
  execFileSync(process.execPath, [builder, '--addon', here('native'), addon], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  loaded = {
    netns: createRequire(import.meta.url)(addon) as Netns,
    home: openSync('/proc/thread-self/ns/net', 'r'),
  }
  return loaded
}

/** Moves this thread into a namespace, and returns the descriptor of the previous namespace. */
function enter(fd: number): number {
  const { netns, home } = load()
  const before = current ?? home
  const result = netns.enter(fd)
  if (result < 0) throw new Error(`setns: ${getSystemErrorName(result)}`)
  current = fd
  return before
}

let count = 0

/** A network namespace for one test. `remove` deletes it with all its interfaces. */
export class Namespace {
  readonly name: string
  readonly #fd: number

  constructor(label: string) {
    load()
    this.name = `carillon-${process.pid}-${count++}-${label}`
    execFileSync('ip', ['netns', 'add', this.name])
    this.#fd = openSync(`/run/netns/${this.name}`, 'r')
    this.ip('link', 'set', 'lo', 'up')
  }

  /** Runs `ip` in this namespace and returns its output. */
  ip(...args: readonly string[]): string {
    return execFileSync('ip', ['-n', this.name, ...args], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
    })
  }

  /** Runs a program in this namespace and returns its output. */
  run(program: string, ...args: readonly string[]): string {
    return this.inside(() =>
      execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] }),
    )
  }

  /**
   * Calls `body` with this thread in the namespace. An async `body` is in the namespace only until its first
   * await. Sockets opened before that stay in the namespace.
   */
  inside<T>(body: () => T): T {
    const before = enter(this.#fd)
    try {
      return body()
    } finally {
      enter(before)
    }
  }

  /** Moves this thread into the namespace until `leave`, so that later callbacks run there too. */
  enter(): void {
    enter(this.#fd)
  }

  leave(): void {
    enter(load().home)
  }

  remove(): void {
    closeSync(this.#fd)
    execFileSync('ip', ['netns', 'delete', this.name])
  }
}

/**
 * Connects two namespaces with a veth pair, named `eth0` by default, and assigns these addresses. IPv6 works
 * once `ready` has resolved.
 */
export function cable(
  a: Namespace,
  b: Namespace,
  options: { readonly a: readonly string[]; readonly b: readonly string[]; readonly name?: string },
): void {
  const name = options.name ?? 'eth0'
  a.ip('link', 'add', name, 'type', 'veth', 'peer', 'name', name, 'netns', b.name)
  for (const [namespace, addresses] of [
    [a, options.a],
    [b, options.b],
  ] as const) {
    for (const address of addresses) {
      namespace.ip('address', 'add', address, 'dev', name, ...(address.includes(':') ? ['nodad'] : []))
    }
    namespace.ip('link', 'set', name, 'addrgenmode', 'none')
    namespace.ip('link', 'set', name, 'up')
  }
}

/** Resolves when the interface is operationally up, which the kernel may report up to a second after carrier. */
export async function ready(namespace: Namespace, name = 'eth0'): Promise<void> {
  await eventually(
    `${name} to be up`,
    () => namespace.ip('-o', 'link', 'show', name).includes('state UP') || undefined,
  )
}
