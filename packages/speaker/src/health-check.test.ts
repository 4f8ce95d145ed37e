import { FakeClock } from '@carillon/runtime/testing'
import { expect, it } from 'vitest'
import { HealthMonitor, healthCheckError } from './health-check.ts'

it.each([
  ['ftp://admin:secret@host/?secret', "'ftp://***@host/'"],
  [new URL('http://admin:secret@host/'), 'an object'],
  [7, '7'],
])('describes the invalid health check %s without its credentials', (check, shown) => {
  expect(healthCheckError(check)?.split(', not ')[1]).toBe(shown)
})

it('redacts a URL in the error of a health check function', async () => {
  const check = (): Promise<boolean> =>
    Promise.reject(new Error('cannot get http://admin:secret@host/?secret'))
  using monitor = new HealthMonitor(check, 1000, new FakeClock(), () => {})
  await monitor.started
  expect(monitor.failure).toBe('the health check failed: cannot get http://***@host/')
})
