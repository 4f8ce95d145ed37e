import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { requestsWhile } from '../../support/cluster/requests.ts'
import { eventually } from '../../support/eventually.ts'
import { debianPackages } from '../../support/lab/debian-packages.ts'
import { Lab } from '../../support/lab/lab.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SystemdHost } from '../../support/lab/systemd-host.ts'
import { serveWeb } from '../../support/lab/web.ts'

const guide = readFileSync('docs/migrating/from-keepalived.md', 'utf8')
const block = (heading: string, language: string) =>
  guide.split(`## ${heading}\n`)[1]?.split(`\`\`\`${language}\n`)[1]?.split('```')[0] ?? ''
const write = (path: string, text: string) => `cat > ${path} <<'END'\n${text}\nEND`

/** Switches to another user and signals that user's daemon, as the promotion of a database does. */
const role = `#!/bin/sh -e
[ -n "$CARILLON_ADDRESS" ] || exit 0
kill $(runuser -u nobody -- sh -c 'sleep 60 >/dev/null & echo $!')
echo "$1 $CARILLON_ADDRESSES" >> /etc/role.log`
const haproxy =
  'listen web\n  bind :80\n  timeout connect 5s\n  timeout client 5s\n  timeout server 5s\n  server one 203.0.113.1:80'

describeLab('the keepalived guide under systemd', ['keepalived', 'haproxy', 'dpkg-deb', 'nsenter'], () => {
  it.for([
    { heading: 'An HAProxy pair', prefix: 'lb', target: '192.168.1.240', vips: '192.168.1.240' },
    { heading: 'A firewall pair', prefix: 'fw', target: '203.0.113.1', vips: '192.168.1.254 203.0.113.2' },
  ])(
    'migrates $heading without a failed request',
    { timeout: 400_000 },
    async ({ heading, prefix, target, vips }) => {
      await using lab = new Lab('migrate')
      const [deb] = await debianPackages()
      await lab.addHost('client', ['192.168.1.9/24'])
      await lab.addHost('server', ['203.0.113.1/24'], 'wan')
      await lab.net.ipIn('client', 'route', 'add', 'default', 'via', '192.168.1.254')
      await lab.net.ipIn('server', 'route', 'add', 'default', 'via', '203.0.113.2')
      await serveWeb(lab.net, 'server')
      const boot = async (name: string, id: number, priority: number) => {
        await lab.addHost(name, [`192.168.1.${id}/24`])
        await lab.addLink(name, 'eth1', [`203.0.113.1${id}/24`], 'wan')
        await lab.net.sysctl(name, { 'net.ipv4.ip_forward': 1 })
        const host = await SystemdHost.start(lab.net, name, deb)
        for (const command of [
          write('/etc/role', role),
          write('/etc/haproxy/haproxy.cfg', haproxy),
          write(
            '/etc/keepalived/keepalived.conf',
            block(heading, 'text').replaceAll('150', String(priority)),
          ),
          'chmod +x /etc/role; touch /etc/role.log; systemctl start systemd-journald haproxy keepalived',
          `apt-get install -y ./*.deb; echo ${'k'.repeat(44)} > /etc/carillon/gossip.key`,
          write('/etc/carillon/carillon.yaml', block(heading, 'yaml')),
          block('Scripts as root', 'sh').replaceAll('sudo ', ''),
        ])
          await host.must(command)
        return host
      }
      const [master, backup] = [await boot(`${prefix}-a`, 1, 150), await boot(`${prefix}-b`, 2, 100)]
      const url = `http://${target}/`
      const isServed = () =>
        eventually('a response', () => lab.run('client', 'curl', '-sm1', url).catch(() => undefined))
      const isMaster = (host: SystemdHost) =>
        expect.poll(() => host.must('tail -1 /etc/role.log'), { timeout: 30_000 }).toBe(`master ${vips}`)
      const migrate = 'systemctl disable --now keepalived && systemctl restart carillon'
      await isServed()
      const { answered, failures } = await requestsWhile(lab.net, 'client', url, async () => {
        await backup.must(migrate)
        await pause(5000)
        expect(await backup.must('cat /etc/role.log')).toBe('')
        await master.must(migrate)
        await isMaster(master)
      })
      expect(failures).toEqual([])
      expect(answered).toBeGreaterThan(0)
      await master.must('carillon doctor')
      await master.must(
        'test "$(systemctl show -p User -p PrivateTmp -p ProtectHome --value carillon | sort | xargs)" = "no no root"',
      )
      await master.must(
        "echo '  - 192.168.1.241' >> /etc/carillon/carillon.yaml && systemctl reload carillon",
      )
      await expect
        .poll(() => master.must('ip address show lo'), { timeout: 30_000 })
        .toContain('192.168.1.241/')
      await master.must("echo 'stickey: true' >> /etc/carillon/carillon.yaml && ! systemctl reload carillon")

      await lab.setCarrier(`${prefix}-a`, 'down', 'eth1')
      await isMaster(backup)
      await isServed()
      expect(await backup.must('carillon events')).toMatch(
        /-a -> ..-b;.*(interface eth1 has no carrier|its link to 203.0.113.0\/24 is down)/,
      )
    },
  )
})
