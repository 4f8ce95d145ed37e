import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { DsrLab, podAddress, port, resetWithinMs, vips } from '../../support/lab/dsr-lab.ts'
import { isPod, outcomesOf } from '../../support/lab/flows.ts'
import { describeLab } from '../../support/lab/needs.ts'

const target = { to: vips.direct[4], port }
const patient = { timeoutMs: resetWithinMs }

/** Keeps opening connections, and sends requests on all of them. Resolves to the first and the last result of each. */
async function connectionsWhile(lab: DsrLab, work: Promise<unknown>, lostPod?: string) {
  let isOver = false
  async function hold() {
    const flow = await lab.client.open(target, patient)
    let reply = flow.first
    while (isPod(reply) && reply.result !== lostPod && !isOver) {
      await pause(300)
      reply = await flow.ask(patient)
    }
    flow.close()
    return { first: flow.first.result, last: reply.result }
  }
  const held = Array.from({ length: 20 }, hold)
  const opening = setInterval(() => held.push(hold()), 150)
  await work.finally(() => {
    clearInterval(opening)
    isOver = true
  })
  return Promise.all(held)
}

describeLab('resets of DSR', ['nft', 'conntrack'], () => {
  describe.each([
    ['the owner', 'n01'],
    ['a node with a Pod', 'n02'],
  ])('while each update takes 5 s longer on %s', (_, slow) => {
    let lab: DsrLab
    let folder: string
    const setDelay = (seconds: number) => writeFileSync(join(folder, 'delay'), String(seconds))

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'slow-nft-'))
      const nft = execFileSync('sh', ['-c', 'command -v nft'], { encoding: 'utf8' }).trim()
      writeFileSync(join(folder, 'nft'), `#!/bin/sh\nsleep "0$(cat '${folder}/delay')"\nexec ${nft} "$@"\n`, {
        mode: 0o755,
      })
      setDelay(0)
      lab = await DsrLab.build('resets', 3)
      await lab.speakers.stop(slow)
      await lab.start(slow, { env: { ...process.env, PATH: `${folder}:${process.env.PATH}` } })
      await lab.setServices({ direct: 'plain' })
      await lab.writePods(['2.1', '3.1'])
      await lab.served('direct', ['2.1', '3.1'], false)
    })
    afterAll(async () => {
      await lab?.[Symbol.asyncDispose]()
      rmSync(folder, { recursive: true })
    })

    /** The slow node then needs two updates to catch up. */
    async function disableDuringAnUpdate() {
      await lab.setServices({ spec: { loadBalancerSourceRanges: ['0.0.0.0/1', '128.0.0.0/1', '::/0'] } })
      await pause(700)
      await lab.setServices({ direct: 'plain' })
    }

    // Each row starts from the result of the previous one.
    it.each([
      { event: 'DSR is enabled', act: () => lab.setServices(), pods: ['2.1', '3.1'] },
      { event: 'Pods are removed', act: () => lab.writePods(['2.1'], [], ['3.1']), pods: ['2.1'] },
      {
        event: 'Pods are added',
        act: () => lab.writePods(['1.1', '2.1', '3.1']),
        pods: ['1.1', '2.1', '3.1'],
      },
      { event: 'a node fails', act: () => lab.speakers.disconnect('n03'), pods: ['1.1', '2.1'] },
      { event: 'the node returns', act: () => lab.speakers.reconnect('n03'), pods: ['1.1', '2.1', '3.1'] },
      { event: 'DSR is disabled', act: disableDuringAnUpdate, pods: [] },
    ] as const)('no healthy connection breaks when $event', async ({ event, act, pods }) => {
      async function work() {
        await pause(1000)
        setDelay(5)
        await act()
        await pause(12_000)
        setDelay(0)
        await pause(5000)
      }
      const lostPod = event === 'a node fails' ? podAddress('3.1') : undefined
      const all = await connectionsWhile(lab, work(), lostPod)

      // A handshake with the failing node has no first reply.
      const healthy = lostPod ? all.filter(({ first }) => first.startsWith('10.244.')) : all
      expect(healthy.length).toBeGreaterThan(50)
      expect(healthy.filter(({ last }) => !last.startsWith('10.244.'))).toEqual([])
      if (pods.length > 0) await lab.served('direct', pods, true)
    })
  })

  it("a pair's survivor resets after the delay, counts that, and resets nothing with a full set", async () => {
    await using lab = await DsrLab.build('survivor', 2)
    await lab.writePods(['1.1', '2.1'])
    await lab.served('direct', ['1.1', '2.1'], true)
    const flows = await lab.client.openMany(60, target)
    const lost = flows.filter(({ first }) => first.result === podAddress('1.1'))
    const [early, late] = [lost.slice(0, 5), lost.slice(5, 10)]
    const counter = async (name: string) => {
      const rules = await lab.sh('n02', 'nft list chain ip carillon-direct arriving')
      return Number(new RegExp(`packets (\\d+) .*"${name}"`).exec(rules)?.[1])
    }

    await lab.speakers.disconnect('n01')
    const replies = await Promise.all(early.map(flow => flow.ask(patient)))
    expect(replies.map(({ result, ms }) => [result, ms >= 10_000])).toEqual(Array(5).fill(['reset', true]))
    expect(await counter('resets')).toBe(5)
    expect(await counter('drops')).toBeGreaterThanOrEqual(5)

    const elements = `seq -s, -f '192.0.2.1 . %g . 192.0.2.2 . 0 timeout 5m' 65535`
    const set = 'ip carillon-direct dropped-lately'
    await lab.sh(
      'n02',
      `nft flush set ${set}; sleep 2; { echo 'add element ${set} {'; ${elements}; echo '}'; } | nft -f -`,
    )
    expect(await outcomesOf(late, { timeoutMs: 15_000 })).toEqual({ timeout: 5 })
  })
})
