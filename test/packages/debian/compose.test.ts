import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LabNet } from '@carillon/cli/unstable'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { buildCarillonImage } from '../../support/cluster/image.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'

const guide = readFileSync(new URL('../../../docs/hosts/install.md', import.meta.url), 'utf8')
const [, createKey = ''] = /```sh\n(.*?)```/s.exec(guide) ?? []
const [, section = ''] = guide.split('## Docker Compose\n')
const [, composeFile = ''] = /```yaml\n(.*?)```/s.exec(section) ?? []
/** The shell commands of the section, with the guide's substitution for Debian 12. */
const [install = '', status = ''] = [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, text = '']) =>
  text.replaceAll('docker compose', 'docker-compose'),
)
const polling = { timeout: 60_000, interval: 500 }
/** Covers the build of the image. */
const setupMs = 600_000

const programs = ['dockerd', 'docker-compose', 'curl', 'nsenter', 'openssl']

describeLab('Docker Compose file from the guide', programs, () => {
  const net = new LabNet('compose')
  let folder = ''
  let owner: SystemdHost
  let standby: SystemdHost
  let stopWebServer: () => void

  /** The name of the host that serves the client's request to the VIP. */
  const answer = async (): Promise<string> =>
    (await net.exec('client', 'curl', ['-sm', '1', 'http://192.168.1.240/'])).stdout.trim()
  const statusOf = async (host: SystemdHost): Promise<string> => {
    const { stdout, stderr } = await host.run(status)
    return stdout + stderr
  }
  /** Waits until both hosts report lb-a as the owner with a healthy standby, and the client reaches lb-a. */
  const converged = async (): Promise<void> => {
    for (const host of [owner, standby])
      await expect.poll(() => statusOf(host), polling).toMatch(/192\.168\.1\.240 +lb-a .* lb-b +serving/)
    await expect.poll(answer, polling).toBe('lb-a')
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-compose-'))
    const image = await buildCarillonImage(folder)
    await net.bridge('switch')
    await net.host('client')
    await net.join('switch', 'client', ['192.168.1.9/24'])
    const boot = async (name: string, address: string): Promise<SystemdHost> => {
      await net.host(name)
      await net.join('switch', name, [address])
      await net.ipIn(name, 'route', 'add', 'default', 'via', '192.168.1.9')
      return SystemdHost.start(net, name, image)
    }
    owner = await boot('lb-a', '192.168.1.1/24')
    standby = await boot('lb-b', '192.168.1.2/24')
    stopWebServer = await serveWeb(net, 'lb-a')
    await serveWeb(net, 'lb-b')

    await owner.must(createKey)
    await standby.must(`echo ${await owner.must('cat gossip.key')} > gossip.key`)
    await Promise.all(
      [owner, standby].map(async host => {
        await host.must('systemctl start docker')
        await host.must(`cat > compose.yaml <<'END'\n${composeFile}END`)
        await host.must(`set -e\n${install}`)
      }),
    )
  }, setupMs)

  afterAll(async () => {
    await net[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true, force: true })
  })

  it('fails over when the web server stops, and fails back when it starts', async () => {
    await converged()
    stopWebServer()
    await expect.poll(answer, polling).toBe('lb-b')
    await serveWeb(net, 'lb-a')
    await expect.poll(answer, polling).toBe('lb-a')
  })

  it("fails over when the owner's container is killed", async () => {
    await converged()
    await owner.must('docker kill carillon')
    await expect.poll(answer, polling).toBe('lb-b')
    await owner.must('docker-compose up --detach')
    await expect.poll(answer, polling).toBe('lb-a')
  })

  it('keeps a drain when the container is replaced', async () => {
    await converged()
    await owner.must('docker exec carillon carillon drain lb-a --hold')
    await owner.must('docker-compose down && docker-compose up --detach')
    await expect.poll(() => statusOf(owner), polling).toMatch(/2 of 2 members alive.*drain/s)
    expect(await answer()).toBe('lb-b')
    await owner.must('docker exec carillon carillon drain lb-a --release')
    await expect.poll(answer, polling).toBe('lb-a')
  })
})
