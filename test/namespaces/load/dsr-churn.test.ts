import { setTimeout as pause } from 'node:timers/promises'
import { seededRandom } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import {
  clientAddresses,
  DsrLab,
  nodeName,
  type Pod,
  podAddress,
  port,
  resetWithinMs,
  vips,
} from '../../support/lab/dsr-lab.ts'
import { type Flow, isPod, outcomesOf } from '../../support/lab/flows.ts'
import { describeLab } from '../../support/lab/needs.ts'

const seed = Number(process.env.CARILLON_CHURN_SEED ?? 1)
const nodeCount = 20
const connectionCount = 1000
const target = { to: vips.direct[4], port }
/** A host has no rules while its speaker is stopped, so its connections stall until TCP retransmits. */
const stalled = { timeoutMs: 30_000 }

describeLab('direct server return (DSR) on 20 nodes', ['nft'], () => {
  it(`loses only the connections of failed nodes while Pods scale and speakers restart (seed ${seed})`, async () => {
    await using lab = await DsrLab.build('dsr-churn', nodeCount)
    const random = seededRandom(seed)
    const pick = <T>(items: readonly T[], count: number): T[] =>
      items
        .map(item => ({ item, order: random() }))
        .sort((a, b) => a.order - b.order)
        .slice(0, count)
        .map(({ item }) => item)
    const podsOn = (node: number): Pod[] => [`${node}.1`, `${node}.2`]
    let nodes = Array.from({ length: nodeCount }, (_, i) => i + 1)
    let ready: readonly Pod[] = ['1.1', ...pick(nodes.slice(1).flatMap(podsOn), 5)]
    let terminating: readonly Pod[] = []
    let flows: readonly Flow[] = []
    const writePods = (): Promise<void> => lab.writePods(ready, [], terminating)

    /** Replaces a tenth of the connections, so that they stem from many different tables. */
    const refill = async (): Promise<void> => {
      const closed = pick(flows, flows.length / 10)
      for (const flow of closed) flow.close()
      const kept = flows.filter(flow => !closed.includes(flow))
      const opened = await lab.client.openMany(connectionCount - kept.length, target, stalled)
      const replies = opened.map(({ first }) => first)
      expect(replies.filter(reply => !isPod(reply))).toEqual([])
      const masqueraded = replies.filter(({ client }) => client !== clientAddresses[4])
      expect(masqueraded, 'connections without DSR').toEqual([])
      flows = [...kept, ...opened]
    }
    const expectAllKept = async (when: string): Promise<void> =>
      expect(await outcomesOf(flows, stalled), when).toEqual({ kept: flows.length })
    /** Pods that are scaled down keep running, as they do during a long termination grace period. */
    const scale = (add: number, remove: number): Promise<void> => {
      const removed = pick(ready.slice(1), remove)
      const spare = nodes.flatMap(podsOn).filter(pod => !ready.includes(pod))
      ready = [...ready.filter(pod => !removed.includes(pod)), ...pick(spare, add)]
      terminating = [...terminating, ...removed].filter(pod => !ready.includes(pod))
      return writePods()
    }
    const restart = async (signal: NodeJS.Signals): Promise<void> => {
      const [host = ''] = pick(ready.slice(1), 1).map(pod => nodeName(Number.parseInt(pod, 10)))
      lab.speakers.signal(host, signal)
      await lab.speakers.exited(host)
      await Promise.all([expectAllKept(`while ${host} restarts`), pause(1000).then(() => lab.start(host))])
    }
    const fail = async (node: number): Promise<void> => {
      const isLost = ({ first }: Flow): boolean => podsOn(node).some(pod => podAddress(pod) === first.result)
      const lost = flows.filter(isLost)
      flows = flows.filter(flow => !isLost(flow))
      nodes = nodes.filter(other => other !== node)
      ready = ready.filter(pod => !podsOn(node).includes(pod))
      terminating = terminating.filter(pod => !podsOn(node).includes(pod))
      await lab.speakers.disconnect(nodeName(node))
      await expectAllKept(`after the failure of node ${node}`)
      await pause(1000)
      expect(await outcomesOf(lost, { timeoutMs: resetWithinMs }), `Pods of node ${node}`).toEqual({
        reset: lost.length,
      })
    }

    await writePods()
    await lab.served('direct', ready, true)
    await refill()
    await scale(3, 0)
    await lab.served('direct', ready, true)
    const { sent, tunnelled } = await lab.countPackets(() => expectAllKept('after the first scale-up'))
    expect(tunnelled).toBeLessThanOrEqual(2 * sent)

    const steps: readonly (() => Promise<void>)[] = [
      () => scale(6, 0),
      () => restart('SIGKILL'),
      () => scale(0, 5),
      () => scale(4, 4),
      () => restart('SIGTERM'),
      () => fail(Math.max(...flows.map(({ first }) => Number(first.result.split('.')[2])))),
      () => scale(8, 2),
      () => fail(1),
      () => scale(2, 8),
    ]
    for (const [i, step] of steps.entries()) {
      await step()
      // The nodes apply a change at different times, and connections are opened and used meanwhile.
      for (let round = 0; round < 3; round++) {
        await refill()
        await expectAllKept(`after step ${i + 1}`)
        await pause(300)
      }
      // Twenty speakers on a few cores can lag by seconds. No node may fall behind by two changes.
      await writePods()
      await lab.allKnow(ready, nodes.map(nodeName))
    }
  }, 400_000)
})
