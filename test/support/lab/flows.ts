import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

export interface FlowOptions {
  readonly to: string
  readonly port: number
  /** @default 'tcp' */
  readonly protocol?: 'tcp' | 'udp'
  readonly localPort?: number
}

export interface FlowRequest {
  /** The size of the request, and of the TCP response. */
  readonly up?: number
  readonly down?: number
  /** The byte that fills a datagram. */
  readonly byte?: number
  /** @default 5000 */
  readonly timeoutMs?: number
}

export interface Reply {
  /** The address of the Pod that responded, or `reset`, `timeout` or an error code. */
  readonly result: string
  /** The client address that the Pod saw. */
  readonly client?: string
  readonly ms: number
}

/** A message to `flow-client.mjs`. Without a request, the flow is closed. */
export interface Command {
  readonly id: number
  readonly flow: number
  readonly open?: FlowOptions
  readonly request?: FlowRequest
}

/** A TCP connection, or a UDP socket that sends to one address. */
export interface Flow {
  /** The reply to the first request. */
  readonly first: Reply
  ask(request?: FlowRequest): Promise<Reply>
  close(): void
}

/** A client of `flow-server.mjs` in a lab host. */
export class FlowClient {
  readonly #child: ChildProcess
  readonly #pending = new Map<number, (reply: Reply) => void>()
  #lastId = 0

  constructor(net: LabNet, host: string) {
    const program = fileURLToPath(new URL('../programs/flow-client.mjs', import.meta.url))
    this.#child = net.spawn(host, process.execPath, [program], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    this.#child.on('message', ({ id, reply }: { id: number; reply: Reply }) => {
      this.#pending.get(id)?.(reply)
      this.#pending.delete(id)
    })
  }

  /** Opens a flow and sends its first request. */
  async open(options: FlowOptions, request: FlowRequest = {}): Promise<Flow> {
    const flow = ++this.#lastId
    return {
      first: await this.#send({ flow, open: options, request }),
      ask: (next = {}) => this.#send({ flow, request: next }),
      close: () => void this.#child.send({ id: 0, flow }),
    }
  }

  openMany(count: number, options: FlowOptions, request?: FlowRequest): Promise<readonly Flow[]> {
    return Promise.all(Array.from({ length: count }, () => this.open(options, request)))
  }

  /** The replies to one request each on `count` new flows, which are then closed. */
  async sample(count: number, options: FlowOptions, request?: FlowRequest): Promise<readonly Reply[]> {
    const flows = await this.openMany(count, options, request)
    for (const flow of flows) flow.close()
    return flows.map(({ first }) => first)
  }

  #send(command: Omit<Command, 'id'>): Promise<Reply> {
    const id = ++this.#lastId
    this.#child.send({ ...command, id })
    return new Promise(resolve => this.#pending.set(id, resolve))
  }
}

export const isPod = ({ result }: Reply): boolean => /^(10\.244\.|fd44:)/.test(result)

/** Sends a request on each flow, and counts the outcomes: `kept` if the same Pod responded, `moved` if another Pod did, or the failure. */
export async function outcomesOf(
  flows: readonly Flow[],
  request?: FlowRequest,
): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  await Promise.all(
    flows.map(async flow => {
      const reply = await flow.ask(request)
      const outcome = !isPod(reply) ? reply.result : reply.result === flow.first.result ? 'kept' : 'moved'
      counts[outcome] = (counts[outcome] ?? 0) + 1
    }),
  )
  return counts
}
