import { readFileSync } from 'node:fs'
import { yamlLoader } from '@carillon/core/unstable'
import { isRecord, type UnknownRecord } from '@carillon/runtime/unstable'
import { type Check, serviceNamed, type Timing } from './check.ts'
import { grpcProbe } from './grpc-probe.ts'
import { clientCertificate, commandProbe, type HealthProbe, httpProbe, tcpProbe } from './probe.ts'

type Probe = Partial<Check> & Pick<Check, 'ask'>

const timings: readonly (keyof Timing)[] = [
  'periodSeconds',
  'timeoutSeconds',
  'failureThreshold',
  'successThreshold',
]

/**
 * Parses a probe, or a list of probes, from YAML. Throws for invalid input.
 *
 * A probe has the fields of a `readinessProbe`, plus `service` to limit it to one Service, `httpGet.caFile`
 * to verify the server, and `httpGet.certFile` and `keyFile` for a client certificate.
 */
export function readProbes(text: string): readonly Probe[] {
  const content: unknown = parseYaml(text)
  return [content].flat().map((probe, i) => {
    try {
      return readProbe(probe)
    } catch (error) {
      throw new Error(`probe ${i + 1}: ${(error as Error).message}`)
    }
  })
}

function parseYaml(text: string): unknown {
  try {
    return yamlLoader().load(text)
  } catch (error) {
    if (!(error instanceof yamlLoader().YAMLException)) throw error
    // The parser's own message quotes the surrounding lines, which may contain credentials.
    const place = error.mark ? ` in line ${error.mark.line + 1}` : ''
    throw new Error(`${error.reason}${place}`)
  }
}

function readProbe(probe: unknown): Probe {
  if (!isRecord(probe)) throw new Error('expected a mapping with httpGet, tcpSocket, exec or grpc')
  const { service, httpGet, tcpSocket, exec, grpc, initialDelaySeconds = 0, ...rest } = probe
  // Validated but unused: while a process starts, its check fails and other hosts hold the VIPs.
  if (typeof initialDelaySeconds !== 'number' || !(initialDelaySeconds >= 0))
    throw new Error('initialDelaySeconds has to be a number')
  if ('terminationGracePeriodSeconds' in rest)
    throw new Error('terminationGracePeriodSeconds applies only to a livenessProbe: remove it')
  for (const [name, value] of Object.entries(rest)) {
    if (!timings.some(timing => timing === name)) throw new Error(`${name} is not a known field`)
    if (typeof value !== 'number' || !(value > 0)) throw new Error(`${name} has to be a number above 0`)
  }
  if (service !== undefined && typeof service !== 'string') throw new Error('service has to be a name')
  const ask = actionOf({ httpGet, tcpSocket, exec, grpc })
  return {
    ...(rest as Partial<Timing>),
    ...(service !== undefined && { service: serviceNamed(service) }),
    ask,
  }
}

function actionOf(kinds: UnknownRecord): HealthProbe {
  const [given, ...others] = Object.entries(kinds).filter(([, value]) => value !== undefined)
  if (!given || others.length > 0) throw new Error('give one of httpGet, tcpSocket, exec and grpc')
  const [kind, fields] = given
  if (!isRecord(fields)) throw new Error(`${kind} has to be a mapping`)
  if (kind === 'exec') {
    const { command } = fields
    if (Array.isArray(command) && command.length > 0) return commandProbe(command.map(String))
    throw new Error('exec.command has to be a non-empty list of arguments')
  }
  const { host = '127.0.0.1', port } = fields
  const number = Number(port)
  // A URL in place of the host would never resolve, and every failure would show its credentials.
  if (typeof host !== 'string' || /[/@?]/.test(host))
    throw new Error(`${kind}.host has to be a name or an address`)
  if (!Number.isInteger(number) || number < 1 || number > 65_535)
    throw new Error(`${kind}.port has to be a number from 1 to 65535`)
  if (kind === 'httpGet') return httpAction(fields, host, number)
  if (kind === 'tcpSocket') return tcpProbe(host, number)
  const { service } = fields
  if (service !== undefined && service !== null && typeof service !== 'string')
    throw new Error('grpc.service has to be a name')
  return grpcProbe(host, number, service ?? '')
}

function httpAction(
  { scheme = 'HTTP', path = '/', httpHeaders = [], caFile, certFile, keyFile = certFile }: UnknownRecord,
  host: string,
  port: number,
): HealthProbe {
  if (scheme !== 'HTTP' && scheme !== 'HTTPS') throw new Error('httpGet.scheme has to be HTTP or HTTPS')
  const pathOf = (name: string, value: unknown): string | undefined => {
    if (value === undefined || typeof value === 'string') return value
    throw new Error(`httpGet.${name} has to be a path`)
  }
  const ca = pathOf('caFile', caFile)
  const client = clientCertificate(pathOf('certFile', certFile), pathOf('keyFile', keyFile))
  const headers = [httpHeaders]
    .flat()
    .filter(isRecord)
    .map(({ name, value }) => [String(name), String(value)] as const)
  const { validateHeaderValue } = process.getBuiltinModule('node:http')
  for (const [name, value] of headers) validateHeaderValue(name, value)
  // As in the kubelet, the path may lack the leading slash and contain unescaped characters.
  const { pathname, search } = new URL(`http://host/${String(path).replace(/^\//, '')}`)
  return httpProbe({
    scheme,
    host,
    port,
    path: `${pathname}${search}`,
    headers: Object.fromEntries(headers),
    ...(ca !== undefined && { ca: readFileSync(ca, 'utf8') }),
    ...(client && { client }),
  })
}
