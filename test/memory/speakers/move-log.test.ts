import { RecordingLogger } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { controllers, names } from '../../support/memory/controllers.ts'

it.each([false, true])(
  'every node logs each move once, with its cause (strict check: %s)',
  async strictHealthCheck => {
    const logs = new Map(names.map(name => [name, new RecordingLogger()]))
    const { site, speaker } = await controllers([], name => ({ log: logs.get(name) as RecordingLogger }))
    const healthy = new Set(names)
    const prefer = (preferredNodes: string[], revision: number): void => {
      const web = { key: 'web', address: '10.9.1.1', preferredNodes, strictHealthCheck }
      for (const name of names)
        speaker(name).setAddresses([{ ...web, healthCheck: () => healthy.has(name) }], { revision })
    }
    const expectMove = async (action: () => unknown, text: string, nodes = names): Promise<void> => {
      for (const { lines } of logs.values()) lines.length = 0
      action()
      await site.run(10_000)
      for (const name of nodes) {
        const moves = logs.get(name)?.lines.filter(({ fields }) => 'vips' in fields && 'from' in fields)
        expect
          .soft(
            moves?.map(({ message }) => message),
            name,
          )
          .toEqual([`10.9.1.1 moved from ${text}`])
      }
    }
    prefer(['a', 'b'], 2)
    await site.run(5000)

    await expectMove(
      () => healthy.delete('a'),
      'a to b: health check failed on a: the health check returned false',
    )
    await expectMove(() => healthy.add('a'), 'b to a: a passes its health check and preempts b')
    await expectMove(() => prefer(['b', 'a', 'c'], 3), 'a to b: the configuration changed')
    await expectMove(() => speaker('b').drain(), 'b to a: b is drained')
    await expectMove(() => site.crash('a'), 'a to c: a is down', ['b', 'c'])
  },
)
