import type { ChildProcess } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { cluster, service as manifestOf } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

const vip = '10.77.0.100'
const service = `default/address-${vip.replaceAll('.', '-')}`
const nodes = ['node-a', 'node-b', 'node-c']

/** A web server whose page is the name of its host, and whose /healthz is a file. */
const nginx = (folder: string, node: string): string => `
daemon off; master_process off; error_log stderr; pid ${folder}/nginx.pid;
events {}
http {
  access_log off;
  ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(module => `${module}_temp_path ${folder}/${module};`).join(' ')}
  server {
    listen 80;
    location = /healthz { root ${folder}; }
    location / { return 200 '${node}'; }
  }
}`

describeLab('health checks of a web server behind a VIP', ['nginx', 'curl', 'nft'], () => {
  let lab: SpeakerLab
  let folder = ''
  let args: readonly string[] = []
  const servers = new Map<string, ChildProcess>()

  const of = (node: string, ...path: readonly string[]): string => join(folder, node, ...path)
  const serve = async (node: string): Promise<void> => {
    servers.set(node, lab.net.spawn(node, 'nginx', ['-c', of(node, 'nginx.conf'), '-p', of(node)]))
    await eventually(`nginx to start on ${node}`, async () => {
      const { code } = await lab.net.exec(node, 'curl', ['-sf', 'http://127.0.0.1/healthz'])
      return code === 0 || undefined
    })
  }
  const kill = (node: string): unknown => servers.get(node)?.kill('SIGKILL')
  const repairAll = async (): Promise<void> => {
    for (const node of nodes) {
      await writeFile(of(node, 'healthz'), 'fine')
      if (servers.get(node)?.signalCode !== null) await serve(node)
    }
  }
  const get = async (): Promise<string> =>
    (await lab.client('curl', '-sS', '--max-time', '1', `http://${vip}/`)).stdout
  const movesFrom = (node: string): Promise<string> =>
    eventually(`a host other than ${node} to answer`, async () => {
      const name = await get()
      return name !== node && nodes.includes(name) ? name : undefined
    })

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'carillon-test-'))
    lab = await SpeakerLab.build('health', { nodes, manifests: cluster(nodes), gossip: 'fast' })
    for (const node of nodes) {
      await mkdir(of(node))
      await writeFile(of(node, 'nginx.conf'), nginx(of(node), node))
      await writeFile(of(node, 'healthz'), 'fine')
      await serve(node)
    }
    process.env.STATE_DIRECTORY = folder
    const hook = join(folder, 'moved')
    const hookCommand = `/bin/sh -c 'echo "$CARILLON_ADDRESS $CARILLON_FROM $CARILLON_TO" >> ${hook}'`
    const hooks = ['--on-move', hookCommand, '--on-move', 'http://10.77.0.1:9000/moved']
    args = ['--address', `${vip}/24`, '--check', 'http://127.0.0.1/healthz', ...hooks]
    await lab.start(nodes, args)
  })

  afterAll(async () => {
    delete process.env.STATE_DIRECTORY
    await lab?.[Symbol.asyncDispose]()
    await rm(folder, { recursive: true, force: true })
  })

  it('fails over and calls the hooks when the server is killed or returns an error', async () => {
    const first = await movesFrom('')
    kill(first)
    const second = await movesFrom(first)
    await rm(of(second, 'healthz'))
    const third = await movesFrom(second)
    expect([first, second, third].toSorted()).toEqual(nodes)

    const reasons = async () => {
      const { members } = (await lab.status(third)) ?? { members: [] }
      return members
        .flatMap(({ name, obstacles = [] }) => obstacles.map(obstacle => `${name} ${obstacle.message}`))
        .toSorted()
    }
    // For a moment after the failover, the second host still reports that it was the last to pass the check.
    await expect
      .poll(reasons)
      .toEqual(
        [
          `${first} has the lowest priority for ${vip}: http://127.0.0.1:80/healthz refuses connections`,
          `${second} has the lowest priority for ${vip}: http://127.0.0.1:80/healthz answers 404`,
        ].toSorted(),
      )
    expect((await lab.carillon(third, 'events')).stdout).toContain(
      `health check failed on ${second} for ${vip}: http://127.0.0.1:80/healthz answers 404`,
    )
    expect(await lab.metric(second, 'carillon_health_check_failing', `ip="${vip}"`)).toBe(1)
    expect(await lab.metric(third, 'carillon_failovers_total', 'reason="healthCheck"')).toBeGreaterThan(0)
    const { stdout } = await lab.carillon(third, 'explain', service)
    expect(stdout).toContain(
      `${second}, layer2: notOwner (has the lowest priority for ${vip}: http://127.0.0.1:80/healthz answers 404`,
    )
    const moves = await eventually('the command hook to run', async () => {
      const lines = (await readFile(join(folder, 'moved'), 'utf8')).trim().split('\n')
      return lines.at(-1)?.endsWith(third) ? lines.slice(-2) : undefined
    })
    expect(moves).toEqual([`${vip} ${first} ${second}`, `${vip} ${second} ${third}`])

    // The webhook's server was down during both failovers, so it receives only the latest.
    const program = `require('node:http')
      .createServer((request, response) => request.on('end', () => response.end()).pipe(process.stdout))
      .listen(9000)`
    const calls: string[] = []
    lab.net
      .spawn('client', process.execPath, ['-e', program])
      .stdout?.on('data', (chunk: Buffer) => calls.push(chunk.toString()))
    await eventually('the webhook call', () => calls[0])
    const move = { address: vip, service, from: second, to: third }
    expect(calls.map(call => JSON.parse(call) as unknown)).toEqual([move])
  })

  it('keeps announcing the VIP when all checks fail, and moves it to a host that recovers', async () => {
    const last = await get()
    await rm(of(last, 'healthz'))
    const owner = await lab.waitForOwner(service, name => name !== null)
    await eventually('all health checks to fail', async () => {
      const { members } = (await lab.status(last)) ?? { members: [] }
      return members.every(({ obstacles = [] }) => obstacles.length > 0) || undefined
    })
    expect(await lab.waitForOwner(service, name => name !== null)).not.toBeNull()
    expect(owner).not.toBeNull()
    const back = nodes.find(node => node !== last && servers.get(node)?.signalCode === null) ?? ''
    await writeFile(of(back, 'healthz'), 'fine')
    await eventually(`${back} to answer`, async () => (await get()) === back || undefined)
  })

  it('fails over when the server hangs, its port is closed, or the host is disconnected', async () => {
    await repairAll()
    const first = await movesFrom('')
    servers.get(first)?.kill('SIGSTOP')
    const second = await movesFrom(first)
    servers.get(first)?.kill('SIGCONT')
    const closed = `add table inet closed
      add chain inet closed in { type filter hook input priority 0; }
      add rule inet closed in tcp dport 80 reject with tcp reset`
    await lab.net.exec(second, 'nft', [closed])
    const third = await movesFrom(second)
    await lab.net.exec(second, 'nft', ['delete table inet closed'])
    await lab.setCarrier(third, 'down')
    await movesFrom(third)
    await lab.setCarrier(third, 'up')
  })

  it('"carillon drain --hold" keeps the VIP off a host across a restart, until it is released', async () => {
    await repairAll()
    const owner = await movesFrom('')
    const drain = (...args: readonly string[]): Promise<{ readonly stdout: string }> =>
      lab.carillon(owner, 'drain', owner, ...args)
    expect((await drain('--hold')).stdout).toContain('is drained, also across restarts')
    await movesFrom(owner)
    await lab.stop(owner)
    await lab.start([owner], [...args, '--gossip-join', '10.77.0.11', '--gossip-join', '10.77.0.12'])
    expect(await movesFrom(owner)).not.toBe(owner)
    // A restarted host is also in hold-down at first, so there may be several reasons.
    await lab.waitForStatus(owner, 'the reason "drained"', ({ members }) => {
      const { obstacles = [] } = members.find(({ name }) => name === owner) ?? {}
      return obstacles.some(({ because }) => because === 'drained') || undefined
    })
    expect((await lab.carillon(owner, 'explain', service)).stdout).toContain(`${owner}, layer2: drained (`)
    expect((await drain('--release')).stdout).toContain('is eligible again')
    await lab.waitForStatus(owner, 'all hosts to be eligible', ({ members }) =>
      members.every(({ obstacles = [] }) => obstacles.length === 0),
    )
  })
})

describeLab('--accept local without explicit health checks', ['iptables'], () => {
  const [first, second] = ['node-a', 'node-b'] as const
  let lab: SpeakerLab

  beforeAll(async () => {
    const manifests = cluster([first, second], manifestOf('web', { addresses: [vip] }))
    lab = await SpeakerLab.build('unchecked', { nodes: [first, second], manifests, gossip: 'fast' })
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('assigns the VIP to the host with a listener or a DNAT rule for the port', async () => {
    const isAt = (node: string): Promise<unknown> => lab.waitForOwner('default/web', owner => owner === node)
    // Docker publishes a port with such a rule.
    const docker = (what: '-A' | '-D'): Promise<unknown> => {
      const rule = ['PREROUTING', '-p', 'tcp', '--dport', '80', '-j', 'DNAT', '--to', '172.17.0.2:80']
      return lab.net.exec(second, 'iptables', ['-t', 'nat', what, ...rule])
    }
    await docker('-A')
    await lab.start([first, second], ['--accept', 'local'])
    await isAt(second)
    await serveWeb(lab.net, first)
    await docker('-D')
    await isAt(first)
  })
})
