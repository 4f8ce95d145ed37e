// node api-server.mjs <address> <folder> <objects.yaml> [account...]: a dual-stack API server with Carillon's
// CRDs and these objects. Writes the administrator's kubeconfig into the folder. If ServiceAccounts of
// `metallb-system` are named, it enforces RBAC, and writes `<account>.kubeconfig` for each.
//
// SIGUSR2 takes it down and SIGHUP brings it back with all its objects; it then prints `down` or `up`. Each
// line of standard input is a JSON command, acknowledged with `done`: `{ "apply": <YAML> }`,
// `{ "delete": <keys of objects> }`, or `{ "fault": <method of server.faults>, "with": <arguments> }`.
// Commands bypass the socket, so they also work while the server is down.
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { KubeApiServer } from '@carillon/test-apiserver'
import { parse, parseAllDocuments } from 'yaml'

const [address, folder, file, ...accounts] = process.argv.slice(2)
const crds = fileURLToPath(new URL('../../../deploy/crds', import.meta.url))
const serviceCidrs = ['10.96.0.0/16', 'fd00:96::/112']
// kubectl sends a token only over TLS.
const security = { tls: accounts.length > 0, authorize: accounts.length > 0 }
const server = await KubeApiServer.start({ host: address, port: 6443, serviceCidrs, ...security })
for (const name of readdirSync(crds).filter(entry => entry.endsWith('.yaml'))) {
  const definition = parse(readFileSync(join(crds, name), 'utf8'))
  // Conversion needs a webhook, which this lab does not run.
  delete definition.spec.conversion
  await server.store.create(definition)
}
for (const document of parseAllDocuments(readFileSync(file, 'utf8'))) {
  const object = document.toJS()
  const made = await server.store.create(object)
  // As on any API server, create ignores the status.
  if (object.status) await server.store.updateStatus({ ...made, status: object.status })
}
process.on('SIGUSR2', () => void server.faults.down().then(() => process.stdout.write('down\n')))
process.on('SIGHUP', () => void server.faults.up().then(() => process.stdout.write('up\n')))
// Keep the process alive while the socket is closed.
setInterval(() => {}, 60_000)
for (const account of accounts) {
  const token = server.serviceAccountToken('metallb-system', account)
  writeFileSync(join(folder, `${account}.kubeconfig`), server.kubeconfig({ token }))
}
writeFileSync(join(folder, 'kubeconfig.new'), server.kubeconfig())
renameSync(join(folder, 'kubeconfig.new'), join(folder, 'kubeconfig'))
for await (const line of createInterface({ input: process.stdin })) {
  const { apply = '', delete: gone = [], fault, with: words = [] } = JSON.parse(line)
  await server.store.apply(apply)
  for (const key of gone) await server.store.delete(key)
  if (fault) await Reflect.get(server.faults, fault).apply(server.faults, words)
  process.stdout.write('done\n')
}
