import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { planOf } from '../../packages/cli/carillon.ts'
import { l2, node, pool } from '../../packages/cli/manifests.ts'
import { snippets } from './support/snippets.ts'

const [service, gateway] = ['Expose the Ingress controller', 'Gateway API'].map(heading =>
  parse(snippets('docs/kubernetes/ingress.md', heading, 'yaml').join()),
)

it.each([
  ['an Ingress controller', service.metadata.annotations],
  ['a Gateway', gateway.spec.infrastructure.annotations],
])('the documented annotations pin the IP of the Service of %s', async (_, annotations) => {
  const annotated = { ...service, metadata: { ...service.metadata, annotations } }
  const { services } = await planOf([node('n1'), pool('lan', ['192.168.1.240/28']), l2(), annotated])
  expect(services.map(({ addresses }) => addresses)).toEqual([['192.168.1.245']])
})
