import { readFileSync } from 'node:fs'
import { execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'
import { currentImage } from '../current-image.ts'
import { webService } from './objects.ts'

const program = (name: string): string => fileURLToPath(new URL(`../programs/${name}`, import.meta.url))
const server = readFileSync(program('echo-server.mjs'), 'utf8')

/** A Pod with `echo-server.mjs` on a node. It has the labels `app: echo` and `node`. */
export const echoPod = (node: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: `echo-${node}`, namespace: 'default', labels: { app: 'echo', node } },
  spec: {
    nodeName: node,
    containers: [
      {
        name: 'echo',
        image: currentImage,
        command: ['node', '--input-type=module', '-e', server, 'echo', node, '8080'],
        resources: { requests: { cpu: '200m' } },
      },
    ],
  },
})

/** A Service for the echo Pods, on TCP and UDP port 80. */
export const echoService = (
  name: string,
  annotations: Readonly<Record<string, string>>,
  spec: object,
): object =>
  webService(name, annotations, {
    selector: { app: 'echo' },
    ports: [
      { name: 'tcp', port: 80, targetPort: 8080, protocol: 'TCP' },
      { name: 'udp', port: 80, targetPort: 8080, protocol: 'UDP' },
    ],
    ...spec,
  })

/** The outcome of `echo`: an error, or the other fields. */
export interface Echo {
  /** The node of the Pod that replied. */
  readonly server?: string
  /** The client address that the Pod saw. */
  readonly client?: string
  readonly isIntact?: boolean
  readonly error?: string
}

/** Sends `size` random bytes from the client to an echo Service, in one HTTP request or one datagram. */
export async function echo(net: LabNet, to: string, protocol: 'tcp' | 'udp', size: number): Promise<Echo> {
  const args = [program('echo-client.mjs'), to, '80', protocol, String(size)]
  const { stdout, stderr } = await net.exec('client', execPath, args)
  return stdout === '' ? { error: stderr } : JSON.parse(stdout)
}
