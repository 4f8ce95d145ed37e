// The program of the Job in templates/apply.yaml: `apply.mjs SERVICE-ACCOUNT-FOLDER`. It needs only Node.js, so any version of the image runs it.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { text } from 'node:stream/consumers'

const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env
const [ca, token] = ['ca.crt', 'token'].map(name => readFileSync(`${process.argv[2]}/${name}`, 'utf8'))
const { crds, keepsCrds, objects } = JSON.parse(readFileSync(new URL('input.json', import.meta.url), 'utf8'))

/** @type {(method: string, path: string, type?: string, body?: unknown) => Promise<string>} */
async function call(method, path, type = 'json', body = undefined) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': `application/${type}` }
  const sent = request({ host, port, ca, method, path, headers, signal: AbortSignal.timeout(30_000) })
  const [response] = await once(sent.end(JSON.stringify(body)), 'response')
  const result = await text(response)
  if (response.statusCode !== 200) throw new Error(`${method} ${path}: ${result}`)
  console.log(method, path)
  return result
}

/** An object of the release. The garbage collector deletes the CRDs that it owns after `helm uninstall`. */
async function owner() {
  const { apiVersion, kind, metadata } = JSON.parse(await call('GET', '/apis/rbac.authorization.k8s.io/v1/clusterroles/carillon-controller'))
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid }
}

// Helm's field manager avoids conflicts with a later Helm 4.
const asHelm = '?fieldManager=helm'

for (const crd of crds) {
  const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${crd.metadata.name}${asHelm}`
  if (!keepsCrds) crd.metadata.ownerReferences = [await owner()]
  // An apply would leave the fields that others have set, such as the CA bundle.
  if (!crd.spec.conversion && crd.spec.versions.length > 1)
    await call('PATCH', path, 'merge-patch+json', { spec: { conversion: null, versions: crd.spec.versions } })
  await call('PATCH', `${path}&force=true`, 'apply-patch+yaml', crd)
}
for (const { path, spec, ...metadata } of objects) {
  await call('PATCH', path + asHelm, 'json-patch+json', [{ op: 'add', path: '/spec', value: spec }])
  await call('PATCH', path + asHelm, 'merge-patch+json', { metadata })
}
