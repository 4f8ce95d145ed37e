import { CarillonError, canonicalAddress, type Endpoint, formatEndpoint } from '@carillon/runtime'
import { redactUrl } from '@carillon/runtime/unstable'
import { settingError } from './setting-error.ts'

/** The parts of `ADDR:PORT`, `[ADDR6]:PORT`, `ADDR` and `ADDR6`; undefined for other forms. */
function split(text: string): { readonly address: string; readonly port?: number } | undefined {
  const [, host, port] = /^\[([^\]]*)\](?::(\d+))?$/.exec(text) ?? /^([^:]*)(?::(\d+))?$/.exec(text) ?? []
  const address = canonicalAddress(host ?? text)
  if (address === undefined) return undefined
  return port === undefined ? { address } : { address, port: Number(port) }
}

const isPort = (port: number): boolean => port <= 65535

/** Adds the brackets to text that looks like an IPv6 address followed by a port; undefined for other text. */
function withBrackets(text: string, defaultPort: number | undefined): string | undefined {
  const [, address = '', port] = /^([\da-f:]*:[\da-f:]*):(\d{1,5})$/i.exec(text) ?? []
  const hasPort = canonicalAddress(text) === undefined || Number(port) === defaultPort
  return hasPort && canonicalAddress(address) !== undefined ? `[${address}]:${port}` : undefined
}

/** Formats an endpoint as a user would type it; port 0 means no port. */
const formatForFlag = ({ address, port }: Endpoint): string =>
  port === 0 ? address : formatEndpoint({ address, port })

/** Suggests a correction for an invalid endpoint, such as a URL or a bare port. */
function suggestEndpoint(flag: string, text: string, defaultPort: number | undefined): string | undefined {
  const bare = text
    .trim()
    .replace(/^[a-z]+:\/\//i, '')
    .replace(/\/.*$/, '')
    .replace(/^localhost\b/i, '127.0.0.1')
    .replace(/^\*/, '0.0.0.0')
    .replace(/^:?(\d+)$/, defaultPort === 0 ? '$&' : `${flag.endsWith('http') ? '127.0.0.1' : '0.0.0.0'}:$1`)
    .replace(/(?<!:):$/, '')
  const { address, port = defaultPort } = split(withBrackets(bare, defaultPort) ?? bare) ?? {}
  const isComplete = address !== undefined && port !== undefined && isPort(port)
  return isComplete ? formatForFlag({ address, port }) : undefined
}

/** Reads `ADDR:PORT`, `[ADDR6]:PORT`, or, with a default port, `ADDR` and `ADDR6`. Throws `USAGE`. */
export function parseEndpoint(flag: string, text: string, defaultPort?: number): Endpoint {
  const suggestion = suggestEndpoint(flag, text, defaultPort)
  const example = ['10.0.0.1', 'fd00::1']
    .map(address => formatForFlag({ address, port: defaultPort ?? 7472 }))
    .join(' or ')
  const value = redactUrl(text)
  const usageError = (why: string, advice: string): CarillonError =>
    settingError(flag, value, `${why}${advice}`)
  const found = split(text)
  if (!found)
    throw usageError(
      'not an IP address',
      suggestion ? `; did you mean ${suggestion}?` : `: expected a value such as ${example}`,
    )
  const { address, port = defaultPort } = found
  if (port === undefined) throw usageError('the port is missing', `: expected a value such as ${example}`)
  if (!isPort(port))
    throw usageError('the port is not between 0 and 65535', `: expected a value such as ${example}`)
  if (!text.startsWith('[') && withBrackets(text, defaultPort) !== undefined)
    throw usageError('the port may be part of the address', `: write ${suggestion}, or [${text}] if it is`)
  return { address, port }
}

/** Parses an advertise address. Without a port, the listening port applies. Throws `USAGE`. */
export function parseAdvertised(flag: string, text: string): Partial<Endpoint> {
  const { address, port } = parseEndpoint(flag, text, 0)
  if (address === '0.0.0.0' || address === '::')
    throw settingError(
      flag,
      text,
      `a wildcard address cannot be advertised: use one address of this host, or omit ${flag}`,
    )
  return port === 0 ? { address } : { address, port }
}

/** Reads an address without a port. Throws `USAGE`. */
export function parseAddressFlag(flag: string, text: string): string {
  const address = canonicalAddress(text.trim())
  if (address !== undefined) return address
  throw new CarillonError('USAGE', `${flag} ${text}: expected an IP address, such as 192.168.1.240`, { flag })
}
