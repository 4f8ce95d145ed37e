import { createInterface } from 'node:readline'
import type { LabNet } from '@carillon/cli/unstable'
import { eventually } from '../../support/eventually.ts'
import type { ReceivedMessage, Scripts } from './programs/hostile-peer.ts'
import { Daemon } from './routers/daemon.ts'
import { transpiled } from './transpiled.ts'

/** Scripted BGP peers (`programs/hostile-peer.ts`), one on each address of a host. */
export class HostilePeers implements AsyncDisposable {
  readonly #daemon: Daemon
  readonly #received: ReceivedMessage[] = []

  private constructor(daemon: Daemon) {
    this.#daemon = daemon
    const { stdout } = daemon.streams
    if (stdout)
      createInterface(stdout).on('line', line => this.#received.push(JSON.parse(line) as ReceivedMessage))
  }

  static async start(net: LabNet, host: string, scripts: Scripts): Promise<HostilePeers> {
    const args = [await transpiled('hostile-peer'), JSON.stringify(scripts)]
    // With a pipe for standard input, `Daemon` keeps standard output out of the log.
    const stdio = ['pipe', 'pipe', 'pipe'] as ('pipe' | 'ignore')[]
    const peers = new HostilePeers(new Daemon(net, host, process.execPath, args, { stdio }))
    await eventually('the scripted peers to listen', () => peers.#received[0])
    return peers
  }

  /** Hex bodies of the messages of one type that the peer at an address has received. */
  received(at: string, type: number): readonly string[] {
    return this.#received.filter(message => message.at === at && message.type === type).map(({ hex }) => hex)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#daemon.kill()
  }
}
