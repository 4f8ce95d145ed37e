import { eventually } from '../../support/eventually.ts'
import type { Api } from './api.ts'
import type { Json } from './json.ts'

/** Cluster-scoped objects that could affect a later test. Leftover namespaces are harmless. */
const collections = [
  '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
  '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations',
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
  '/api/v1/nodes',
]

/** Deletes the cluster-scoped objects that a test file left behind. */
export async function cleanUpCluster(api: Api): Promise<void> {
  for (const path of collections) {
    await api.delete(path)
    await eventually(
      `${path} to be empty`,
      async () => (await api.get(path)).items.map((item: Json) => item.metadata.name),
      names => names.length === 0,
    )
  }
}
