import { chmod } from 'node:fs/promises'
import { execPath } from 'node:process'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../support/lab/speaker-lab.ts'

describeLab('carillon doctor on hosts that run from a file', ['nft', 'setpriv', 'python3'], () => {
  const secret = Buffer.alloc(32, 1).toString('base64')
  let lab: SpeakerLab
  let key = ''
  let config = ''

  const text = (
    keyFile: string,
    http = '127.0.0.1:7480',
  ): string => `peers: ['10.77.0.11:7956', '10.77.0.12:7956']
bind: 0.0.0.0:7956
http: '${http}'
profile: lan
keyFile: ${keyFile}
addresses: [10.77.0.100]
`
  const start = async (node: string, path: string): Promise<void> => {
    lab.launch(node, [execPath, bin, 'run', '--node', node], {
      env: { ...process.env, CARILLON_CONFIG: path },
    })
    await eventually(`${node} to start`, () => lab.log(node).includes('speaker running') || undefined)
  }
  const doctor = async (node: string, ...args: string[]): Promise<string> =>
    (await lab.carillon(node, 'doctor', ...args)).stdout

  beforeAll(async () => {
    lab = await SpeakerLab.build('doctor-file', { manifests: '' })
    key = await lab.file('gossip.key', secret)
    config = await lab.file('carillon.conf', text(key))
    await Promise.all(['node-a', 'node-b'].map(node => start(node, config)))
  })

  afterAll(() => lab?.[Symbol.asyncDispose]())

  it('status finds the HTTP port, and shows only the path of the key', async () => {
    const { stdout } = await lab.carillon('node-a', 'status', '--json')
    expect(JSON.parse(stdout).settings).toMatchObject({ bind: '0.0.0.0:7956', keyFile: key })
    expect(stdout).not.toContain(secret)
  })

  it('probes with the active settings after an edit of the file, and warns about a missing gateway', async () => {
    await lab.file('carillon.conf', text('/missing'))
    const { stdout, code } = await lab.carillon('node-a', 'doctor', '--all')
    await lab.file('carillon.conf', text(key))
    expect(stdout).toMatch(/^ok +gossip +10.77.0.12:7956 TCP +answers/m)
    expect(stdout).toMatch(/^warning +gateway +- +no default gateway/m)
    expect(stdout).not.toContain(':7946')
    expect(code).toBe(0)
  })

  it('names a dead gateway and a firewall', async () => {
    await lab.net.ipIn('node-b', 'route', 'add', 'default', 'via', '10.77.0.2')
    const rules =
      'add table inet cut; add chain inet cut in { type filter hook input priority 0; }; add rule inet cut in tcp dport 7956 drop'
    await lab.net.exec('node-a', 'nft', [rules])
    const output = await doctor('node-b')
    await lab.net.exec('node-a', 'nft', ['delete table inet cut'])
    expect(output).toMatch(/^warning +gateway +10.77.0.2 +the default gateway does not answer on eth0/m)
    expect(output).toContain('open TCP port 7956')
  })

  it('checks a file without a speaker', async () => {
    await lab.net.ipIn('node-c', 'route', 'add', 'default', 'via', '10.77.0.1')
    const output = await doctor('node-c', '--config', config, '--all')
    expect(output).toMatch(/^ok +gossip +10.77.0.11:7956 TCP +answers/m)
    expect(output).toMatch(/^ok +responders +10.77.0.100 /m)
    expect(output).toMatch(/^ok +gateway +10.77.0.1 /m)
  })

  it.each([
    ['another program', []],
    ['a speaker whose user cannot read it', ['carillon', 'run']],
  ])('does not use a key file that is named by %s', async (_, words) => {
    await chmod(key, 0o600)
    const settings = { keyFile: key, peers: ['10.77.0.11:7956'] }
    const status = JSON.stringify({ node: 'node-c', members: [], services: [], problems: [], settings })
    const mock = `import http.server as h, socketserver as s
s.TCPServer.allow_reuse_address = True
class Status(h.BaseHTTPRequestHandler):
  def do_GET(s): s.send_response(200); s.end_headers(); s.wfile.write(b'${status}')
server = s.TCPServer(('127.0.0.1', 7472), Status); print(flush=True); server.serve_forever()`
    const nobody = ['--reuid', '65534', '--regid', '65534', '--clear-groups']
    const child = lab.net.spawn('node-c', 'setpriv', [...nobody, '/usr/bin/python3', '-c', mock, ...words])
    onTestFinished(() => void child.kill())
    await new Promise((resolve, reject) => {
      child.stdout?.once('data', resolve)
      child.stderr?.once('data', error => reject(new Error(String(error))))
    })
    const output = await doctor('node-c', '--all')
    expect(output).toContain('the members need the gossip key')
    expect(output).not.toContain('10.77.0.11:7956')
    expect(output.includes(`${key} cannot be read`)).toBe(words.length > 0)
  })

  it('names a wrong key, also of a speaker without HTTP', async () => {
    const other = await lab.file('other.key', Buffer.alloc(32, 2).toString('base64'))
    await start('node-c', await lab.file('other.conf', text(other, 'off')))
    const { stdout, code } = await lab.carillon('node-c', 'doctor')
    expect(stdout).toMatch(/^error gossip 10.77.0.11:7956 TCP: .*use the same gossip key \(keyFile\)/m)
    expect(code).toBe(1)
  })

  it('only warns about a peer that was stopped gracefully', async () => {
    await lab.stop('node-b')
    const { stdout, code } = await lab.carillon('node-a', 'doctor')
    expect(stdout).toMatch(/^warning +gossip +10.77.0.12:7956 +has left the cluster/m)
    expect(code).toBe(0)
  })
})
