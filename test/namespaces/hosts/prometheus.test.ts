import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { eventually } from '../../support/eventually.ts'
import { cluster, service } from '../../support/lab/manifests.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const nodes = ['node-a', 'node-b', 'node-c']
const vip = '10.77.0.100'
const bgp = `---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: { name: tor }
spec: { myASN: 64512, peerASN: 64513, peerAddress: 10.77.0.1 }
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: { name: all }
`
const manifests = `${cluster(nodes, service('web', { addresses: [vip] }))}${bgp}`
const file = (path: string): Promise<string> =>
  readFile(fileURLToPath(new URL(`../../../deploy/${path}`, import.meta.url)), 'utf8')

/** The result of a query: its samples or its error. */
type Found =
  { readonly samples: readonly { readonly metric: Record<string, string> }[] } | { readonly error: string }

/** Where Prometheus listens, on the client. */
const api = 'http://127.0.0.1:9090/api/v1'

const joining = nodes.flatMap((_, i) => ['--gossip-join', `10.77.0.1${i + 1}`])
const flags = ['--http', '0.0.0.0:7472', '--garp-count', '2', '--garp-interval', '100', ...joining]

describeLab('Prometheus', ['prometheus'], () => {
  let lab: SpeakerLab
  let folder = ''

  const query = (...expressions: readonly string[]): Promise<readonly Found[]> =>
    Promise.all(
      expressions.map(async expression => {
        const { text } = await lab.httpGet('client', `${api}/query?query=${encodeURIComponent(expression)}`)
        const { status, data, error } = JSON.parse(text)
        return status === 'success' ? { samples: data.result } : { error }
      }),
    )

  const samples = (found: Found | undefined): number =>
    found && 'samples' in found ? found.samples.length : 0

  beforeAll(async () => {
    lab = await SpeakerLab.build('prometheus', { nodes, manifests, gossip: 'fast' })
    folder = await mkdtemp(join(tmpdir(), 'carillon-prometheus-'))
    const { spec } = parse(await file('kustomize/components/metrics/prometheus-rule.yaml')) as {
      spec: object
    }
    await writeFile(join(folder, 'rules.yaml'), stringify(spec))
    const targets = nodes.map((node, i) => ({ targets: [`10.77.0.1${i + 1}:7472`], labels: { node } }))
    const settings = {
      global: { scrape_interval: '500ms', evaluation_interval: '500ms' },
      rule_files: [join(folder, 'rules.yaml')],
      scrape_configs: [{ job_name: 'carillon', static_configs: targets }],
    }
    await writeFile(join(folder, 'prometheus.yaml'), stringify(settings))
    const args = [`--config.file=${join(folder, 'prometheus.yaml')}`, '--web.listen-address=127.0.0.1:9090']
    lab.net.spawn(
      'client',
      'prometheus',
      [...args, `--storage.tsdb.path=${join(folder, 'data')}`, '--log.level=error'],
      {
        stdio: 'ignore',
      },
    )
    await lab.start(nodes, flags)
    await lab.waitForOwner('default/web', owner => owner !== null)
    // Generate ARP traffic, so that the layer 2 metrics have samples.
    await eventually('an ARP reply', async () => (await lab.arping(vip)).length > 0 || undefined)
    await eventually('Prometheus to scrape all speakers several times', async () => {
      const seen = ['carillon_gossip_members', 'metallb_layer2_requests_received']
      const found = await query(...seen.map(name => `count_over_time(${name}[1m]) > 3`)).catch(() => [])
      return (samples(found[0]) === nodes.length && samples(found[1]) > 0) || undefined
    })
  })

  beforeEach(({ onTestFailed }) => {
    onTestFailed(() => void process.stderr.write(nodes.map(node => lab.log(node)).join('\n')))
  })

  afterAll(async () => {
    await lab?.[Symbol.asyncDispose]()
    if (folder !== '') await rm(folder, { recursive: true, force: true })
  })

  it('returns samples for every Grafana panel, except panels for failures and Kubernetes', async () => {
    interface Panel {
      readonly title: string
      readonly targets: readonly { readonly expr: string }[]
    }
    const { panels } = JSON.parse(await file('dashboards/carillon.json')) as { panels: readonly Panel[] }
    const wanted = panels.flatMap(({ title, targets }) => targets.map(({ expr }) => ({ title, expr })))
    const found = await query(...wanted.map(({ expr }) => expr.replaceAll('$__rate_interval', '10s')))
    const queryErrors = wanted.flatMap(({ title, expr }, i) => {
      const result = found[i]
      return result && 'error' in result ? `${title}: ${expr}: ${result.error}` : []
    })
    expect(queryErrors).toEqual([])
    const empty = wanted.filter((_, i) => samples(found[i]) === 0).map(({ expr }) => expr)
    const metrics = empty.map(expr => /(?:metallb|carillon)_\w+/.exec(expr)?.[0])
    // These metrics need a failure or a Kubernetes cluster, and this lab has neither.
    const optional = [
      'carillon_bgp_session_downs',
      'carillon_gossip_dropped_total',
      'carillon_k8s_source_stale_bool',
      'carillon_k8s_writes_pending',
      'carillon_layer2_conflicts',
    ]
    expect(metrics.filter(name => name === undefined || !optional.includes(name))).toEqual([])
  })

  it('fires no alert in a healthy cluster, fires one after the owner of an address is killed, and resolves it when the node is back', async () => {
    const alerts = async (): Promise<readonly string[]> => {
      const [found] = await query('ALERTS{alertstate="firing"}')
      if (!found || 'error' in found) throw new Error(JSON.stringify(found))
      const names = found.samples.map(({ metric }) => metric.alertname ?? '')
      // There is no router in this lab, so this alert fires if the test runs long enough.
      return names.filter(name => name !== 'MetalLBBGPSessionDown')
    }
    expect(await alerts()).toEqual([])
    const owner = (await lab.owner('default/web')) ?? ''
    lab.signal(owner, 'SIGKILL')
    const firing = await eventually('an alert to fire', async () => {
      const names = await alerts()
      return names.length > 0 ? names : undefined
    })
    expect(firing).toEqual(['CarillonNodeLost'])
    const newOwner = await eventually('Prometheus to see the new owner', async () => {
      const [found] = await query('metallb_speaker_announced{protocol="layer2"}')
      const holders = found && 'samples' in found ? found.samples.map(({ metric }) => metric.node) : []
      return holders.length === 1 && holders[0] !== owner ? holders[0] : undefined
    })
    expect(nodes).toContain(newOwner)
    // Check the alerts as Prometheus shows them to users, with their summaries.
    const shown = await eventually('the alert that names the node to be pending', async () => {
      const { data } = JSON.parse((await lab.httpGet('client', `${api}/alerts`)).text) as {
        readonly data: { readonly alerts: readonly { readonly labels: Record<string, string> }[] }
      }
      const found = data.alerts.filter(({ labels }) => labels.alertname !== 'MetalLBBGPSessionDown')
      return found.some(({ labels }) => labels.alertname === 'CarillonNodeDown') ? found : undefined
    })
    expect(
      shown.toSorted((a, b) => `${a.labels.alertname}`.localeCompare(`${b.labels.alertname}`)),
    ).toMatchObject([
      { state: 'pending', labels: { alertname: 'CarillonNodeDown', peer: owner } },
      {
        state: 'firing',
        labels: { alertname: 'CarillonNodeLost' },
        annotations: { summary: expect.any(String) },
      },
      // Layer 2 serves the VIP, but its route has no router.
      { state: 'pending', labels: { alertname: 'CarillonVIPDegraded', ip: vip } },
    ])
    await lab.start([owner], flags)
    await eventually('the alert to resolve', async () => (await alerts()).length === 0 || undefined)
  })
})
