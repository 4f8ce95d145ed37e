import { type SpeakerSetting, speakerSettingRows } from '@carillon/runtime/unstable'

const settingsUnder = (heading: SpeakerSetting['heading']): readonly string[] =>
  speakerSettingRows.filter(row => row.heading === heading).map(({ flag }) => flag)

/** Section headings of `--help`, with their flags. Flags that are not listed here come first. */
const groups: Readonly<Record<string, readonly string[]>> = {
  'Options:': [
    'config',
    'address',
    'gossipJoin',
    'check',
    'accept',
    'onMove',
    'onRelease',
    'node',
    'printConfig',
    'cleanUp',
  ],
  'Manifests:': ['filename', 'recursive', 'manifests', 'printManifests'],
  'Failover and health checks:': [
    'prefer',
    'syncGroup',
    'hooksPerGroup',
    'hookRetries',
    'trackInterface',
    ...settingsUnder('failover'),
    'lbClass',
    'checkStrict',
    'checkPeriod',
    'checkPorts',
    'checkCert',
    'checkKey',
  ],
  'Layer 2:': [
    'interface',
    'excludeInterfaces',
    'garpCount',
    'garpInterval',
    'garpRefresh',
    'frameBudget',
    'probeAddresses',
    ...settingsUnder('layer2'),
    'vrrp',
    'vrrpVersion',
  ],
  'BGP:': [...settingsUnder('bgp'), 'bgpImport', 'bgpImportTable', 'bgpListen', 'bgpPasswordFile'],
  'Gossip (failure detection):': [
    'gossipBind',
    'gossipAdvertise',
    'gossipKeyFile',
    'gossipLabel',
    'gossipConfig',
    'gossipProfile',
    'mlBindaddr',
    'mlBindport',
    'mlLabels',
    'mlSecretKeyPath',
    'mlSecretName',
    'mlWanConfig',
  ],
  'Webhooks:': [
    'webhookMode',
    'webhookFailurePolicy',
    'webhookPort',
    'webhookSecret',
    'certServiceName',
    'certDir',
    'disableCertRotation',
  ],
  'Kubernetes:': ['kubeconfig', 'namespace', 'nodeName', 'podName', 'deployment'],
  'Status, metrics and logs:': [
    'http',
    'port',
    'healthProbePort',
    'metricsPort',
    'secureMetricsPort',
    'metricsCertDir',
    'tlsMinVersion',
    'tlsCipherSuites',
    'tlsCurvePreferences',
    'logLevel',
    'logFormat',
  ],
}

/** Commands with fewer flags than this get no headings. */
const minFlagsForHeadings = 20

const order = Object.values(groups).flat()
const headings = new Map(Object.entries(groups).flatMap(([heading, keys]) => keys.map(key => [key, heading])))

/** The flags of a command in the order of its `--help`, each with its heading if it has one. */
export function grouped<F>(
  flags: Readonly<Record<string, F>>,
): readonly (readonly [key: string, flag: F, heading: string | undefined])[] {
  const all = Object.entries(flags)
  if (all.length < minFlagsForHeadings) return all.map(([key, flag]) => [key, flag, undefined])
  return all
    .toSorted(([a], [b]) => order.indexOf(a) - order.indexOf(b))
    .map(([key, flag]) => [key, flag, headings.get(key)])
}
