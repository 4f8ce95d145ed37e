import { Peer } from './peer.ts'

type Line = { readonly answer?: unknown; readonly error?: string; readonly event?: string }

interface PendingRequest {
  readonly resolve: (answer: unknown) => void
  readonly reject: (error: Error) => void
}

/** A peer that prints JSON lines and accepts commands on standard input: the Go program or programs/embedder.ts. */
export class CommandPeer extends Peer {
  readonly #pending: PendingRequest[] = []

  protected override read(text: string): void {
    if (!text.startsWith('{')) return
    const line = JSON.parse(text) as Line
    if (line.event !== undefined) this.note(line as { readonly event: string })
    else if (line.error !== undefined) this.#pending.shift()?.reject(new Error(`${this.name}: ${line.error}`))
    else this.#pending.shift()?.resolve(line.answer)
  }

  /** Sends a command (see memberlist-peer/commands.go) and returns the response. */
  request<T = unknown>(...words: readonly string[]): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending.push({ resolve: resolve as (answer: unknown) => void, reject })
      this.write(words.join(' '))
    })
  }

  /** The metadata of each member, as this peer sees it. */
  async metadata(): Promise<Readonly<Record<string, string>>> {
    const members = await this.request<readonly { readonly name: string; readonly meta: string }[]>('members')
    return Object.fromEntries(members.map(({ name, meta }) => [name, meta]))
  }
}
