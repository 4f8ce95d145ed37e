// Embeds the BFD package. The argument is a `BfdArguments` in JSON. Reads one `BfdCommand` per line, and
// prints one JSON line for each response and each session event, with wall-clock times.
import { createSocket } from 'node:dgram'
import { createInterface } from 'node:readline'
import { Bfd, type BfdSession, type BfdSessionOptions, type BfdSettings } from '@carillon/bgp/bfd'
import { systemNetwork } from '@carillon/sockets'

/** `where` selects the main thread or a worker thread for the protocol. */
export interface BfdArguments {
  readonly where: 'main' | 'thread'
  /** A module whose `network` export replaces the system network in the worker thread. */
  readonly module?: string
}

export type BfdCommand =
  | { readonly do: 'open'; readonly name: string; readonly options: BfdSessionOptions }
  | { readonly do: 'change'; readonly name: string; readonly profile: Partial<BfdSettings> }
  | { readonly do: 'close' | 'status'; readonly name: string }
  /** Blocks the main thread repeatedly. */
  | { readonly do: 'hold'; readonly ms: number; readonly times: number }
  /** Terminates the worker thread that uses fragile-network.ts. */
  | { readonly do: 'kill' }
  | { readonly do: 'ping' }

const { module, where } = JSON.parse(process.argv[2] ?? '{}') as BfdArguments
const own = { module: import.meta.resolve('@carillon/sockets') }
const threaded = module === undefined ? own : { module, export: 'network' }
const bfd = new Bfd({ network: where === 'main' ? systemNetwork() : threaded })
const sessions = new Map<string, BfdSession>()

const now = (): number => performance.timeOrigin + performance.now()
const emit = (line: object): boolean => process.stdout.write(`${JSON.stringify(line)}\n`)
const pause = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))

function open(name: string, options: BfdSessionOptions): void {
  const session = bfd.session(options)
  sessions.set(name, session)
  session.on('session:up', () => emit({ event: 'up', name, at: now() }))
  session.on('session:down', ({ cause, reason }) => emit({ event: 'down', name, cause, reason, at: now() }))
}

function find(name: string): BfdSession {
  const session = sessions.get(name)
  if (session === undefined) throw new Error(`there is no session ${name}`)
  return session
}

async function perform(command: BfdCommand): Promise<unknown> {
  switch (command.do) {
    case 'open':
      return open(command.name, command.options)
    case 'change':
      return find(command.name).change(command.profile)
    case 'close':
      return find(command.name).close()
    case 'status': {
      const { problem, ...rest } = find(command.name).status()
      return { ...rest, ...(problem && { problem: { code: problem.code, message: problem.message } }) }
    }
    case 'hold':
      for (let i = 0; i < command.times; i++) {
        const end = performance.now() + command.ms
        while (performance.now() < end);
        await pause(20)
      }
      return
    case 'kill': {
      const socket = createSocket('udp4')
      await new Promise<void>(resolve =>
        socket.send('die', 9, '127.0.0.9', () => socket.close(() => resolve())),
      )
      return
    }
    case 'ping':
      return
  }
}

bfd.on('thread:failed', ({ message }) => emit({ event: 'failed', name: '', reason: message, at: now() }))
// Commands run sequentially, so that responses are in order.
let queue: Promise<unknown> = Promise.resolve()
createInterface(process.stdin).on('line', line => {
  queue = queue
    .then(() => perform(JSON.parse(line) as BfdCommand))
    .then(
      answer => emit({ answer: answer ?? null }),
      (error: Error) => emit({ error: error.message }),
    )
})
process.once('SIGTERM', async () => {
  await bfd[Symbol.asyncDispose]()
  process.exit(0)
})
