import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { buildExample } from './support/example.ts'

const vip = '10.77.0.100'
const peers = ['10.77.0.11', '10.77.0.12', '10.77.0.13']

describeLab('the primary example, installed outside the repository', ['curl', 'arping'], () => {
  it('moves the VIP to the next leader when the leader is killed', async () => {
    const program = join(buildExample('primary'), 'primary.js')
    await using lab = await SpeakerLab.build('primary', { manifests: '' })
    await writeFile(join(lab.folder, 'gossip.key'), Buffer.alloc(32, 7).toString('base64'))
    const processes = new Map(
      lab.nodes.map((node, i) => [
        node,
        lab.net.spawn(node, execPath, [program, vip, ...peers.toSpliced(i, 1)], {
          cwd: lab.folder,
          env: { ...process.env, NODE_NAME: node },
          stdio: ['ignore', 'inherit', 'inherit'],
        }),
      ]),
    )
    /** Waits until a node other than `killed` serves HTTP at the VIP, and no other node answers ARP. */
    const primary = (killed?: string): Promise<{ readonly node: string; readonly token: bigint }> =>
      eventually('a primary at the VIP', async () => {
        const { stdout } = await lab.client('curl', '--silent', '--max-time', '1', `http://${vip}:8080`)
        const [, node, token = ''] = /^(\S+) is the primary \(token (\d+)\)/.exec(stdout) ?? []
        if (node === undefined || node === killed) return undefined
        const isAlone = (await lab.arping(vip)).join() === (await lab.mac(node))
        return isAlone ? { node, token: BigInt(token) } : undefined
      })

    const first = await primary()
    processes.get(first.node)?.kill('SIGKILL')
    const second = await primary(first.node)
    expect(second.token).toBeGreaterThan(first.token)
  })
})
