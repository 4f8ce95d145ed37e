import { afterEach, expect, it, vi } from 'vitest'
import { runCommand, runShell } from './subprocess.ts'

afterEach(() => void vi.unstubAllEnvs())

const line = 'echo "$NOTIFY_SOCKET,$WATCHDOG_USEC,$WATCHDOG_PID,$WATCHDOG_URL"'
const timeoutMs = 10_000

it.each([
  ['a command', () => runCommand(['/bin/sh', '-c', line], { timeoutMs })],
  ['a line of shell', () => runShell(line, { timeoutMs })],
  ['a line with its own environment', () => runShell(line, { timeoutMs, env: { ...process.env } })],
])("hides systemd's variables from %s, and keeps them in this process", async (_, run) => {
  const env = { NOTIFY_SOCKET: '/run/n', WATCHDOG_USEC: '10', WATCHDOG_PID: '7', WATCHDOG_URL: 'own' }
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value)
  expect((await run()).stdout).toBe(',,,own')
  expect(Object.keys(env).map(name => process.env[name])).toEqual(Object.values(env))
})
