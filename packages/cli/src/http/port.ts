import { createServer } from 'node:net'
import { CarillonError, type Endpoint, formatEndpoint } from '@carillon/runtime'
import { isFlag } from '../setting-error.ts'

/** Converts a failure to listen into `PORT_IN_USE` with a hint. */
export function portError(at: Endpoint, error: unknown, setting = '--http'): CarillonError {
  const errno = (error as NodeJS.ErrnoException).code
  const hint =
    errno === 'EADDRINUSE'
      ? `the port is in use: if a speaker already runs here, "carillon status" shows it; otherwise choose another with ${setting}, or use ${setting}${isFlag(setting) ? '' : ':'} off`
      : String(error)
  const address = formatEndpoint(at)
  return new CarillonError('PORT_IN_USE', `cannot serve HTTP at ${address}: ${hint}`, { address, errno })
}

/** Resolves if the port is free. Rejects with `PORT_IN_USE`. */
export function checkPort(at: Endpoint, setting?: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', error => reject(portError(at, error, setting)))
    server.listen({ host: at.address, port: at.port }, () => server.close(() => resolve()))
  })
}
