import { execPath } from 'node:process'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { longestGapWhile } from '../../support/cluster/gaps.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { buildRelease, previousRelease } from '../../support/previous-release.ts'

const vips = [100, 101, 102, 103, 104, 105].map(host => `10.77.0.${host}`)
const server = `require('node:http').createServer((_, response) => response.end()).listen(8080)`

describeLab('a rolling upgrade from the previous release', ['arping'], () => {
  it.each([[[]], [['--sticky']]])(
    'keeps every VIP answered by one node, with the flags %j',
    { timeout: 600_000 },
    async mode => {
      const released = await buildRelease(previousRelease.commit)
      await using lab = await SpeakerLab.build('rolling', { manifests: '', gossip: 'fast' })
      const peers = lab.nodes.flatMap(node => ['--gossip-join', lab.address(node)])
      const flags = [...vips.flatMap(vip => ['--address', vip]), ...peers, ...mode]
      for (const node of lab.nodes) lab.net.spawn(node, execPath, ['-e', server])
      lab.program = released
      await lab.start(lab.nodes, flags)
      lab.program = bin
      const gapMs = await longestGapWhile(
        lab.net,
        vips.map(vip => `http://${vip}:8080/`),
        async () => {
          for (const node of lab.nodes) {
            await lab.stop(node)
            await lab.start([node], flags)
            await pause(2000)
            const responders = await Promise.all(vips.map(vip => lab.arping(vip)))
            expect(responders.map(({ length }) => length)).toEqual(vips.map(() => 1))
            if (mode.length > 0) expect(responders.flat()).not.toContain(await lab.mac(node))
          }
        },
      )
      process.stdout.write(`the longest gap at the client was ${gapMs} ms\n`)
      // A stale ARP entry would cost a Linux client at least five seconds.
      expect(gapMs).toBeLessThan(2000)
    },
  )
})
