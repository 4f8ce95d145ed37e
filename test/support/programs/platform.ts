// Runs the platform contract on this kernel, and prints the name of each check that passes.
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '@carillon/core'
import { kernelLoopback } from '@carillon/host/unstable'
import { systemNetwork } from '@carillon/sockets'
import { interfaceVipKernel } from '@carillon/sockets/unstable'
import { type PlatformUnderTest, platformContract } from '../../support/platform-contract.ts'

/** The network namespace of the neighbour on `eth0`. */
const neighbour = process.env.NEIGHBOUR ?? ''

const platform: PlatformUnderTest = {
  network: systemNetwork(),
  clock: systemClock,
  address: '127.0.0.1',
  loopback: kernelLoopback(),
  interfaceVips: interfaceVipKernel(7946),
  accepts: address =>
    execFileSync('ip', ['route', 'get', address], { encoding: 'utf8' }).startsWith('local '),
  async isResolved(address) {
    const request = address.includes(':')
      ? ['ndisc6', '-1', '-r1', '-w1000', address, 'eth0']
      : ['arping', '-f', '-c1', '-w1', '-I', 'eth0', address]
    return spawnSync('ip', ['netns', 'exec', neighbour, ...request]).status === 0
  },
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
    for (const end = performance.now() + 1000; performance.now() < end;);
  },
}

for (const [name, check] of Object.entries(platformContract)) {
  await check(platform)
  process.stdout.write(`${name}\n`)
}
