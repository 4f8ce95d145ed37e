// A small cluster in which everything can change.
import type { PlanInputs } from '../ownership/plan-inputs.ts'
import { ad, assigned, bgpAd, config, inputs, node, peer, service, slice } from './plan-fixtures.ts'

export const nodeNames: readonly string[] = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6']
export const serviceNames: readonly string[] = ['s1', 's2', 's3', 's4']
export const vips: readonly string[] = ['10.0.0.1', '10.0.0.2', 'fd00::1', 'fd00::2']

export const initial: PlanInputs = inputs({
  nodes: nodeNames.map(name => node(name, { zone: 'x' })),
  services: serviceNames.map(name => service(name)),
  slices: serviceNames.map(name => slice(name, ['n1', 'n2'])),
  assigned: Object.fromEntries(
    serviceNames.map((name, i) => [`default/${name}`, assigned(vips[i] as string)]),
  ),
  config: config({ first: { layer2: [ad()], bgp: [bgpAd()] } }, [peer('p1')]),
})
