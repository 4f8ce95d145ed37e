import { type ChildProcess, spawn } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '../../support/free-port.ts'
import { type Access, Api } from './api.ts'

/**
 * Start-up timeout. Generous, because other tests' clusters compete for CPU, but shorter than the hook
 * timeout, so that the cause of a failure is reported.
 */
const startMs = 150_000

interface Program {
  readonly child: ChildProcess
  /** The tail of the program's output, for error messages. */
  output(): string
}

function run(program: string, args: readonly string[]): Program {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', chunk => {
      output = `${output}${chunk}`.slice(-10_000)
    })
  return { child, output: () => output }
}

async function end(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const ended = new Promise(resolve => child.once('exit', resolve))
  child.kill(signal)
  const timer = setTimeout(() => child.kill('SIGKILL'), 10_000)
  await ended
  clearTimeout(timer)
}

/** Starts the kube-apiserver and etcd binaries in `folder` on loopback, with a temporary data directory. */
export async function startRealCluster(
  folder: string,
  serviceCidrs: readonly string[],
  flags: readonly string[] = [],
) {
  for (const program of ['etcd', 'kube-apiserver'])
    if (!existsSync(join(folder, program))) throw new Error(`${folder} has no ${program}`)
  const data = mkdtempSync(join(tmpdir(), 'kube-'))
  const [client, peer, secure] = [await freePort(), await freePort(), await freePort()]
  const [token, limited] = [randomBytes(16).toString('hex'), randomBytes(16).toString('hex')]
  const keys = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
  })
  const at = (name: string): string => join(data, name)
  writeFileSync(at('sa.key'), keys.privateKey)
  writeFileSync(at('sa.pub'), keys.publicKey)
  writeFileSync(at('tokens.csv'), `${token},admin,admin,"system:masters"\n${limited},limited,limited\n`)

  const programs: Program[] = []
  const stop = async (): Promise<void> => {
    for (const { child } of programs.toReversed()) await end(child)
    rmSync(data, { recursive: true, force: true })
  }
  let until = Date.now() + startMs
  /** Starts a program of the folder, and waits until `isReady`. */
  const start = async (
    name: string,
    args: readonly string[],
    isReady: () => Promise<boolean>,
  ): Promise<void> => {
    const program = run(join(folder, name), args)
    programs.push(program)
    while (!(await isReady().catch(() => false))) {
      const why =
        program.child.exitCode !== null ? 'ended at once' : Date.now() > until ? 'was not ready in time' : ''
      if (why !== '') {
        await stop()
        throw new Error(`${name} ${why}:\n${program.output()}`)
      }
      await sleep(100)
    }
  }
  const url = `https://127.0.0.1:${secure}`
  const accessNow = (): Access => ({ url, token, ca: readFileSync(at('certificates/apiserver.crt'), 'utf8') })

  const etcdUrl = `http://127.0.0.1:${client}`
  const etcd = [
    `--data-dir=${at('etcd')}`,
    `--listen-client-urls=${etcdUrl}`,
    `--advertise-client-urls=${etcdUrl}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
    '--unsafe-no-fsync=true',
  ]
  const apiserver = [
    `--etcd-servers=${etcdUrl}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    // The default reconciler refuses to publish a loopback address as the endpoint of the `kubernetes`
    // Service.
    '--endpoint-reconciler-type=none',
    `--secure-port=${secure}`,
    `--cert-dir=${at('certificates')}`,
    `--service-cluster-ip-range=${serviceCidrs.join(',')}`,
    `--service-account-issuer=https://127.0.0.1:${secure}/`,
    `--service-account-key-file=${at('sa.pub')}`,
    `--service-account-signing-key-file=${at('sa.key')}`,
    `--token-auth-file=${at('tokens.csv')}`,
    '--authorization-mode=RBAC',
    // Allow Pods without a ServiceAccount, since no controller creates the default account.
    '--disable-admission-plugins=ServiceAccount',
    '--allow-privileged=true',
    ...flags,
  ]
  const startBoth = async (): Promise<void> => {
    // Start etcd first: the API server exits if it cannot reach etcd within 20 s.
    await start('etcd', etcd, async () => (await fetch(`${etcdUrl}/health`)).ok)
    await start('kube-apiserver', apiserver, async () => {
      const api = new Api(accessNow())
      const answers = [
        await api.request('GET', '/readyz'),
        await api.request('GET', '/api/v1/namespaces/default'),
      ]
      return answers.every(({ code }) => code === 200)
    })
  }
  await startBoth()
  /** Copies the data directory of etcd, which is paused meanwhile. */
  const backUp = (): void => {
    programs[0]?.child.kill('SIGSTOP')
    cpSync(at('etcd'), at('backup'), { recursive: true })
    programs[0]?.child.kill('SIGCONT')
  }
  /** Kills both programs, and starts them from the backup. */
  const restore = async (): Promise<void> => {
    for (const { child } of programs.splice(0).toReversed()) await end(child, 'SIGKILL')
    rmSync(at('etcd'), { recursive: true })
    renameSync(at('backup'), at('etcd'))
    until = Date.now() + startMs
    await startBoth()
  }
  const access = accessNow()
  const kubeconfig = (): string =>
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        {
          name: 'test',
          cluster: {
            server: url,
            'certificate-authority-data': Buffer.from(access.ca ?? '').toString('base64'),
          },
        },
      ],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    })
  return { access, limited, server: undefined, kubeconfig, stop, backUp, restore }
}
