import { appendFileSync } from 'node:fs'
import { appendFile, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { execPath } from 'node:process'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
const other = '10.77.0.101'
const manifests = cluster(['node-a'], service('web', { addresses: [vip] }))

describeLab('speaker resilience', ['arping', 'setpriv'], () => {
  let lab: SpeakerLab

  const answers = async (address: string): Promise<boolean> => (await lab.arping(address)).length > 0
  const owns = (name: string): Promise<string | null> =>
    lab.waitForOwner(`default/${name}`, owner => owner === 'node-a')
  const problem = (what: string, text: string): Promise<unknown> =>
    lab.waitForStatus(
      'node-a',
      what,
      status =>
        status.configuration === 'stale' && status.problems.some(entry => entry.message.includes(text)),
    )

  beforeAll(async () => {
    lab = await SpeakerLab.build('resilience', { nodes: ['node-a'], manifests })
    await lab.start(['node-a'], ['--garp-count', '1'])
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  beforeEach(async () => {
    await lab.edit(manifests)
    await owns('web')
  })

  it('keeps announcing while the manifest folder is missing, and resumes watching when it returns', async () => {
    const away = `${lab.folder}-away`
    await rename(lab.folder, away)
    try {
      await lab.waitForStatus('node-a', 'a sourceFailed event', status =>
        status.events.some(event => event.type === 'sourceFailed' && event.message.includes(lab.folder)),
      )
      expect(await answers(vip)).toBe(true)
    } finally {
      await rename(away, lab.folder)
    }
    await lab.edit(service('late', { addresses: [other] }), 'late.yaml')
    await owns('late')
    expect(await answers(vip)).toBe(true)
    await rm(join(lab.folder, 'late.yaml'))
    await lab.waitForOwner('default/late', owner => owner === null)
  })

  it('keeps announcing while another Service is invalid, and names that Service in the status', async () => {
    await lab.edit(
      `${manifests}---\napiVersion: v1\nkind: Service\nmetadata: { name: odd }\nspec: { type: LoadBalancer, ports: 80 }\n`,
    )
    const named = await lab.waitForStatus('node-a', 'the status names the Service', status =>
      status.problems.find(entry => entry.kind === 'Service' && entry.name === 'odd'),
    )
    expect(named).toMatchObject({ severity: 'error', field: expect.stringContaining('spec.ports') })
    expect(await answers(vip)).toBe(true)
    expect((await lab.httpGet('node-a', '/readyz')).code).toBe(200)
  })

  it('keeps announcing while a file is half-written, and applies the file once it is complete', async () => {
    const path = join(lab.folder, 'late.yaml')
    const text = service('late', { addresses: [other] })
    const half = text.indexOf('ports')
    await writeFile(path, text.slice(0, half))
    await problem('the status to report a YAML error', 'YAML')
    expect(await answers(vip)).toBe(true)
    await appendFile(path, text.slice(half))
    await owns('late')
    expect(await answers(other)).toBe(true)
    await rm(path)
    await lab.waitForOwner('default/late', owner => owner === null)
  })

  it('applies an edit while another file is written continuously', async () => {
    const busy = join(lab.folder, 'busy.yaml')
    const writing = setInterval(() => appendFileSync(busy, '# and on it goes\n'), 10)
    try {
      await lab.edit(service('late', { addresses: [other] }), 'late.yaml')
      await owns('late')
      expect(await answers(vip)).toBe(true)
    } finally {
      clearInterval(writing)
    }
    await Promise.all([rm(busy), rm(join(lab.folder, 'late.yaml'))])
    await lab.waitForOwner('default/late', owner => owner === null)
  })

  it('withdraws a Service whose manifest is removed from the folder', async () => {
    await rename(join(lab.folder, 'cluster.yaml'), join(lab.folder, 'cluster.yaml.off'))
    await lab.waitForOwner('default/web', owner => owner === null)
    expect(await answers(vip)).toBe(false)
    await rename(join(lab.folder, 'cluster.yaml.off'), join(lab.folder, 'cluster.yaml'))
    await owns('web')
    expect(await answers(vip)).toBe(true)
  })

  it('keeps announcing when a second speaker is started, which reports the port conflict and exits', async () => {
    const { code, stderr } = await lab.carillon(
      'node-a',
      'run',
      '--node',
      'node-b',
      '--log-level',
      'silent',
      '--manifests',
      lab.folder,
      ...lab.keyFlags,
    )
    expect(code).toBe(1)
    expect(stderr.trim().split('\n')).toEqual([
      expect.stringMatching(/^carillon: .*127\.0\.0\.1:7472.*--http/),
    ])
    expect(await answers(vip)).toBe(true)
  })

  it('stays up without CAP_NET_RAW and reports the missing capability', async () => {
    await lab.stop('node-a')
    const without = ['--bounding-set', '-net_raw', '--inh-caps', '-net_raw', '--ambient-caps', '-net_raw']
    const args = [...without, execPath, bin, 'run', '--node', 'node-a', '--manifests', lab.folder]
    const child = lab.net.spawn('node-a', 'setpriv', [...args, ...lab.keyFlags])
    try {
      const status = await lab.waitForStatus('node-a', 'the status to name CAP_NET_RAW', current =>
        current.members[0]?.obstacles?.some(({ message }) => message.includes('CAP_NET_RAW'))
          ? current
          : undefined,
      )
      expect(status.services.find(({ name }) => name === 'web')?.owner ?? null).toBeNull()
      const { stdout } = await lab.carillon('node-a', 'status')
      expect(stdout).toMatch(/node-a cannot be elected for IPv4 addresses: .*CAP_NET_RAW/)
      expect((await lab.httpGet('node-a', '/healthz')).code).toBe(200)
      expect(child.exitCode).toBeNull()
    } finally {
      child.kill('SIGTERM')
    }
    await new Promise(resolve => (child.exitCode === null ? child.once('exit', resolve) : resolve(undefined)))
    await lab.start(['node-a'], ['--garp-count', '1'])
    expect(await answers(vip)).toBe(true)
  })

  it('exits with a one-line error for invalid arguments or a missing manifest path', async () => {
    const run = async (...args: readonly string[]): Promise<readonly [number, string]> => {
      const { code, stderr } = await lab.carillon('client', 'run', '--log-level', 'silent', ...args)
      return [code, stderr.trim()]
    }
    expect(await run()).toEqual([2, expect.stringMatching(/^carillon: specify a configuration file.*$/)])
    expect(await run(...lab.keyFlags, '--manifests', lab.folder, '--http', 'nonsense')).toEqual([
      2,
      expect.stringMatching(/^carillon: .*--http.*$/),
    ])
    expect(await run('--manifests', lab.folder, '--no-such-option')).toEqual([
      2,
      expect.stringMatching(/^.*--no-such-option.*$/),
    ])
    expect(await run(...lab.keyFlags, '--manifests', join(lab.folder, 'nothing'))).toEqual([
      1,
      expect.stringMatching(/^carillon: .*nothing: there is no such file or folder$/),
    ])
  })

  it('becomes ready with an empty folder, and announces Services added later', async () => {
    const folder = join(lab.folder, 'empty')
    await mkdir(folder)
    await lab.stop('node-a')
    const args = [bin, 'run', '--node', 'node-a', '--manifests', folder, '--garp-count', '1']
    const child = lab.net.spawn('node-a', execPath, [...args, ...lab.keyFlags])
    await eventually('the speaker to be ready', async () =>
      (await lab.httpGet('node-a', '/readyz')).code === 200 ? true : undefined,
    )
    await writeFile(join(folder, 'cluster.yaml'), manifests)
    await lab.waitForStatus('node-a', 'the VIP to be announced', status =>
      status.announcers.some(announcer => announcer.status.some(({ state }) => state === 'announced')),
    )
    expect(await answers(vip)).toBe(true)
    child.kill('SIGTERM')
  })
})
