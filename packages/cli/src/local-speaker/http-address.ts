import { once } from 'node:events'
import { connect } from 'node:net'
import { env } from 'node:process'
import { parseEndpoint } from '../endpoint.ts'
import { listeners } from './listeners.ts'

/** The file of the systemd unit. */
const packagedConfig = '/etc/carillon/carillon.yaml'

/** The HTTP address for a command without `--http`: `usual` if that port is open, or else the address of this host's only speaker. */
export async function localHttpAddress(usual: string): Promise<string> {
  if (await accepts(usual)) return usual

  const open = await listeners()
  const isOpen = (http: string): boolean => {
    const wanted = parseEndpoint('--http', http, 7472).port
    return open.some(({ port }) => port === wanted)
  }
  try {
    const http = await configuredAddress()
    return http !== undefined && http !== 'off' && isOpen(http) ? http : usual
  } catch {
    // The command then reports that no speaker is at the usual address.
    return usual
  }
}

function accepts(http: string): Promise<boolean> {
  const { address: host, port } = parseEndpoint('--http', http, 7472)
  const socket = connect({ host, port, signal: AbortSignal.timeout(1000) })
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy())
}

async function configuredAddress(): Promise<string | undefined> {
  const [speaker, second] = await (await import('./process.ts')).speakerProcesses()
  if (second) return undefined
  if (speaker) return (await import('./settings.ts')).settingsOfProcess(speaker).http
  // Other users than root cannot inspect the service.
  const { readConfig } = await import('../config/read-config.ts')
  return (await readConfig(env.CARILLON_CONFIG ?? packagedConfig, { values: {} })).settings?.values.http
}
