import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { type Target, withoutFailed } from '../targets.ts'
import { EndpointWatch } from './endpoint-watch.ts'

const far = (address: string) => ({ address, port: 80, far: true })
const [first, second] = [far('10.0.0.1'), far('10.0.0.2')]
const target = (protocol: string): Target => ({
  service: 'default/web',
  address: '192.0.2.1',
  protocol,
  port: 80,
  endpoints: [first, second],
})

it('skips an unhealthy endpoint until it recovers, unless all are unhealthy', async () => {
  const clock = new FakeClock()
  const failing = new Set<string>()
  const watch = new EndpointWatch({
    clock,
    changed: () => {},
    probe: address => async () => (failing.has(address) ? 'it refuses' : undefined),
  })
  const targets = [target('tcp'), target('udp')]
  watch.watch(targets)
  const asked = async (...names: readonly string[]): Promise<readonly (readonly string[])[]> => {
    failing.clear()
    for (const name of names) failing.add(name)
    await clock.advanceAsync(5000)
    const left = withoutFailed(targets, one => watch.failureOf(one) !== undefined)
    return left.map(({ endpoints }) => endpoints.map(({ address }) => address))
  }
  const both = [first.address, second.address]
  expect(await asked()).toEqual([both, both])
  expect(await asked(first.address)).toEqual([[second.address], both])
  expect(await asked(...both)).toEqual([both, both])
  expect(await asked()).toEqual([both, both])
  watch.watch([])
  expect(await asked(first.address)).toEqual([both, both])
  watch[Symbol.dispose]()
})
