import { eventually } from '../../support/eventually.ts'
import type { Api } from './api.ts'
import type { Json } from './json.ts'

/** Creates a CRD and waits until all of its versions are served. */
export async function define(api: Api, definition: Json): Promise<void> {
  await api.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition)
  await served(api, definition)
}

/** Waits until every version of a custom resource is served, and clients such as kubectl can discover it. */
export async function served(api: Api, { spec: { group, versions, names } }: Json): Promise<void> {
  const groups = async (): Promise<readonly Json[]> => (await api.get('/apis')).groups
  await eventually('the API group to appear in discovery', groups, all =>
    all.some(({ name }) => name === group),
  )
  for (const { name } of versions) {
    const path = `/apis/${group}/${name}`
    const resources = async (): Promise<readonly Json[]> =>
      (await api.request('GET', path)).body.resources ?? []
    await eventually('the resource to appear in discovery', resources, all =>
      all.some(one => one.name === names.plural),
    )
    await eventually(
      'the resource to be served',
      async () => (await api.request('GET', `${path}/${names.plural}`)).code,
      code => code === 200,
    )
  }
}
