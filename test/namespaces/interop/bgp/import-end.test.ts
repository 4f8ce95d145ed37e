import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../../support/eventually.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { SystemdHost } from '../../../support/lab/systemd-host.ts'

/** The unit of the Debian package, with a stand-in program that does not touch kernel state. */
const unit = readFileSync(new URL('../../../../deploy/debian/carillon.service', import.meta.url), 'utf8')
  .replace(/^Type=.*/m, 'Type=exec')
  .replace(/^ExecStart=.*/m, 'ExecStart=sleep infinity')
  .replace(/^WatchdogSec=.*/m, '')
  .replace(/^User=.*/m, 'User=nobody')
  .replace(/^Group=.*/m, 'Group=nogroup')

describeLab('routing rules for imported routes under systemd', ['nsenter', 'unshare'], () => {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-end-'))
  const net = new LabNet('end')
  let host: SystemdHost

  const rules = async (): Promise<readonly number[]> => {
    const shown = [await host.must('ip -4 rule'), await host.must('ip -6 rule')]
    return shown.map(text => text.split('\n').filter(line => line.includes('lookup 7946')).length)
  }
  const pid = (): Promise<string> => host.must('systemctl show --property MainPID --value carillon')

  beforeAll(async () => {
    const service = join(folder, 'carillon.service')
    writeFileSync(service, unit)
    await net.host('node')
    host = await SystemdHost.start(net, 'node', service, service)
    await host.must('cp carillon.service /run/systemd/system && systemctl daemon-reload')
    await host.must('systemctl start carillon')
    for (const family of [4, 6]) await host.must(`ip -${family} rule add table 7946 protocol bgp`)
  })

  afterAll(async () => {
    await net[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true, force: true })
  })

  it('keeps the rules across a restart and a crash of the service', async () => {
    const first = await pid()
    await host.must('systemctl restart carillon')
    const second = await pid()
    expect(second).not.toBe(first)
    expect(await rules()).toEqual([1, 1])
    await host.must(`kill -9 ${second}`)
    await eventually(
      'systemd to restart the service',
      async () => !['0', second].includes(await pid()) || undefined,
    )
    expect(await rules()).toEqual([1, 1])
  })

  it('removes the rules when the service is stopped, and keeps the rules of other programs', async () => {
    const foreign = ['priority 100 table 100 protocol bgp', 'priority 32765 table 100']
    for (const family of [4, 6]) for (const rule of foreign) await host.must(`ip -${family} rule add ${rule}`)
    await host.must('systemctl stop carillon')
    expect(await rules()).toEqual([0, 0])
    expect((await host.must('ip -4 rule && ip -6 rule')).match(/lookup 100/g)).toHaveLength(4)
    // The kernel's default rules remain.
    expect(await host.must('ip rule')).toMatch(/lookup main/)
  })
})
