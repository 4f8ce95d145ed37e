import { expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b']
/** The network thread refreshes its statistics every 5 s anyway. A peer starts in less than the remaining time. */
const withinMs = 500

describeLab('a peer that starts late', [], () => {
  it('is no longer reported as unreachable once it has joined', async () => {
    await using lab = await SpeakerLab.build('late-peer', { nodes, manifests: cluster(nodes) })
    const joining = nodes.flatMap(node => ['--gossip-join', lab.address(node)])
    await lab.start(['node-a'], joining)
    const unanswered = await lab.waitForStatus('node-a', 'a warning', status => status.unanswered)
    expect(unanswered).toEqual([`${lab.address('node-b')}:7946`])

    await lab.start(['node-b'], joining)
    await lab.waitForCluster()
    await eventually(
      'the warning to end',
      () => lab.status('node-a'),
      status => status !== undefined && status.unanswered === undefined,
      { withinMs },
    )
  })
})
