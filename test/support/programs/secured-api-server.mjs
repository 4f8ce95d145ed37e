// node secured-api-server.mjs <address> <folder> <objects.yaml> <CIDR,...> <namespace> <account>...: an API
// server with TLS and RBAC that holds these objects. For each service account it writes `ca.crt`, `namespace`
// and `token` into a folder of that name. The administrator's `kubeconfig` is written last and signals
// readiness.
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { KubeApiServer } from '@carillon/test-apiserver'
import { parseAllDocuments } from 'yaml'

const [address, folder, file, cidrs, namespace, ...accounts] = process.argv.slice(2)
const server = await KubeApiServer.start({
  host: address,
  port: 6443,
  serviceCidrs: cidrs.split(','),
  tls: true,
  authorize: true,
})
if (!server.authority) throw new Error('the API server has no CA')
const objects = parseAllDocuments(readFileSync(file, 'utf8')).map(document => document.toJS())
await server.store.apply(objects)
// As on any API server, apply ignores the status.
for (const object of objects) if (object.status) await server.store.updateStatus(object)
for (const account of accounts) {
  const files = {
    'ca.crt': server.authority.certificate,
    namespace,
    token: server.serviceAccountToken(namespace, account),
  }
  mkdirSync(join(folder, account))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, account, name), text)
}
writeFileSync(join(folder, 'kubeconfig.new'), server.kubeconfig())
renameSync(join(folder, 'kubeconfig.new'), join(folder, 'kubeconfig'))
