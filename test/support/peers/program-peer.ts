import { Peer } from './peer.ts'

/** `carillon gossip`, which prints an event as a JSON line and takes no commands. */
export class ProgramPeer extends Peer {
  protected override read(text: string): void {
    if (!text.startsWith('{')) return
    const parsed = JSON.parse(text) as { readonly event: string; readonly name: string }
    this.note(parsed)
    if (parsed.event === 'join' && parsed.name === this.name) this.note({ event: 'ready' })
  }
}
