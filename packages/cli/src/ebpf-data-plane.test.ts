import { expect, it } from 'vitest'
import { directReturnOn, ebpfEffects, ebpfWarnings, egressOn } from './ebpf-data-plane.ts'

const links = [{ name: 'bpfin.cali' }]
const service = 'default/web'

it('warns about the eBPF data plane, however the speaker words the reason', () => {
  const reworded = <Entry>(entry: Entry): Entry => ({ ...entry, because: 'reworded' })
  const directReturn = directReturnOn(links, [{ service }]).map(reworded)
  const egress = egressOn(links, [{ service, pods: [] }]).map(reworded)
  expect(ebpfWarnings({ directReturn, egress })).toEqual([
    `${service}: ${ebpfEffects.directReturn}`,
    `${service}: ${ebpfEffects.egress}`,
  ])
})

it('does not warn about another reason', () => {
  expect(ebpfWarnings({ directReturn: [{ service, because: 'it has session affinity' }] })).toEqual([])
})
