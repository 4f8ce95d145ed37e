// node readiness-server.mjs <name>: stands in for an API server on HTTPS port 6443, and responds with its
// name. Each line of standard input sets the response status (`0`: no response) and is acknowledged with
// `done`.
import { createServer } from 'node:https'
import { createInterface } from 'node:readline'
import { issueLeaf, makeAuthority } from '@carillon/runtime/x509'

const day = 86_400_000
const times = { from: new Date(Date.now() - day), to: new Date(Date.now() + day) }
const { key: signer } = makeAuthority({ commonName: 'kubernetes', ...times })
const leaf = { commonName: 'kube-apiserver', hosts: ['kubernetes'], ...times }
const { certificate: cert, key } = issueLeaf({ commonName: 'kubernetes', key: signer }, leaf)
let status = 500
const server = createServer({ cert, key }, (_, answer) => {
  if (status !== 0) answer.writeHead(status).end(process.argv[2])
})
server.listen(6443, () => process.stdout.write('done\n'))
for await (const line of createInterface({ input: process.stdin })) {
  status = Number(line)
  process.stdout.write('done\n')
}
