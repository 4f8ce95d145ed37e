// Runs the platform contract on this kernel, and prints the name of each check that passes.
import { execFileSync, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '@carillon/core'
import { kernelLoopback } from '@carillon/host/unstable'
import { systemNetwork } from '@carillon/sockets'
import { type PlatformUnderTest, platformContract } from '../../support/platform-contract.ts'

const platform: PlatformUnderTest = {
  network: systemNetwork(),
  clock: systemClock,
  address: '127.0.0.1',
  loopback: kernelLoopback(),
  schedstat: undefined,
  sleep,
  async blockUntil(condition) {
    for (
      const end = performance.now() + 20_000;
      !condition();
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
    )
      if (performance.now() > end) throw new Error(`timed out waiting for ${condition}`)
  },
  async compete() {
    const [, cpu = '0'] = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8')) ?? []
    // The competitors inherit the CPU and the low priority, which spares other tests.
    execFileSync('taskset', ['-cp', cpu, String(process.pid)])
    execFileSync('renice', ['10', String(process.pid)])
    for (let i = 0; i < 3; i++) spawn('timeout', ['2', 'sh', '-c', 'while :; do :; done'])
    for (const end = performance.now() + 1000; performance.now() < end; );
  },
}

for (const [name, check] of Object.entries(platformContract)) {
  await check(platform)
  process.stdout.write(`${name}\n`)
}
