import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { LabNet } from '@carillon/cli/unstable'

const program = fileURLToPath(new URL('../../../packages/cli/dist/lab/web-server.js', import.meta.url))

/** Starts a web server that responds with its host's name. Resolves, once it listens, with a function that stops it. */
export async function serveWeb(net: LabNet, host: string, port = 80): Promise<() => void> {
  const server = net.spawn(host, process.execPath, [program, host, String(port)])
  if (server.stdout) await once(server.stdout, 'data')
  return () => void server.kill()
}
