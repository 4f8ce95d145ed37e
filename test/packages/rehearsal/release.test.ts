// Follows scripts/README.md in a clone of the last commit. The tests build on each other, and publish only inside a lab.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { KubernetesCluster } from '../../support/cluster/cluster.ts'
import { buildPauseImage } from '../../support/cluster/image.ts'
import { configuration, webServers, webService } from '../../support/cluster/objects.ts'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { currentImage } from '../../support/current-image.ts'
import { eventually } from '../../support/eventually.ts'
import { LabProcess } from '../../support/lab/lab-process.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { expectNotices, packagesInProgram } from '../../support/notices.ts'
import { Clone, shell, shellEnvironment } from './support/clone.ts'
import { ImageRegistry } from './support/image-registry.ts'
import { NpmRegistry } from './support/npm-registry.ts'
import { followReadme } from './support/readme-program.ts'

const programs = [
  'kubernetes',
  'containerd',
  '/usr/lib/cni/bridge',
  'curl',
  'docker-registry',
  'skopeo',
  'openssl',
]
/** With capitals, which a registry refuses. */
const repository = 'Example-Owner/Example'
const url = `https://github.com/${repository}`
const site = 'https://example-owner.github.io/Example/'
const address = '10.89.0.50'
const system = ['--namespace', 'metallb-system']

/** Packs only the npm packages of a release, which takes a tenth of the time. */
const packScript = `
import { writeChecksums } from './scripts/lib/checksums.mjs'
import { packPackages } from './scripts/lib/pack.mjs'
import { packJoined } from './scripts/lib/pack-joined.mjs'
import { publicationOf } from './scripts/lib/publication.mjs'
import { writeReleaseRecord } from './scripts/lib/release-record.mjs'
const publication = publicationOf({ repository: '${repository}' })
await packPackages('release/npm', publication)
await packJoined('release', publication)
await writeReleaseRecord('release', publication)
writeChecksums('release')`

describeLab('a release', programs, () => {
  let folder: string
  let clone: Clone
  let version: string
  let names: readonly string[]
  let images: ImageRegistry
  let npm: NpmRegistry
  let cluster: KubernetesCluster

  const at = (...path: readonly string[]): string => join(folder, ...path)
  const read = (...path: readonly string[]): string => readFileSync(at(...path), 'utf8')
  const image = (): string => `${images.name}/example-owner/carillon:${version}`
  const chart = (): string => `oci://${images.name}/example-owner/charts/carillon`
  const packedReadme = (): Promise<string> => clone.run('tar -xzOf release/carillon-*.tgz package/README.md')

  /** Starts the publishing script in the lab, as the leader of a process group. */
  function publish(...targets: readonly string[]): LabProcess {
    const env = {
      ...shellEnvironment(),
      ...NpmRegistry.publisher(address),
      FAKE_GITHUB: at('github'),
      PATH: [at('bin'), dirname(clusterProgram('helm')), process.env.PATH].join(delimiter),
    }
    const args = ['scripts/publish.mjs', ...targets]
    return new LabProcess(
      cluster.net.spawn('client', process.execPath, args, { cwd: clone.folder, env, detached: true }),
    )
  }

  async function expectPublishing(...targets: readonly string[]): Promise<string> {
    const run = publish(...targets)
    expect(await run.exited, run.log).toBe(0)
    return run.log
  }

  /** Each package has the version once, under its tag, and arrived after the siblings that it needs. */
  function expectOnNpm(wanted: string): void {
    const manifests = npm.published.filter(manifest => manifest.version === wanted)
    expect(manifests.map(({ name }) => name).sort()).toEqual([...names].sort())
    expect(manifests[0]?.name).toBe('carillon')
    for (const [index, manifest] of manifests.entries()) {
      expect(npm.tagsOf(manifest.name)[wanted.includes('-') ? 'next' : 'latest']).toBe(wanted)
      expect(manifest).toMatchObject({
        repository: { url: `git+${url}.git` },
        homepage: site,
        bugs: { url: `${url}/issues` },
      })
      const earlier = manifests.slice(0, index).map(({ name }) => `${name}@${wanted}`)
      for (const [name, range] of Object.entries({ ...manifest.dependencies, ...manifest.peerDependencies }))
        if (name.startsWith('@carillon/')) expect(earlier).toContain(`${name}@${range}`)
    }
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'carillon-rehearsal-'))
    images = await ImageRegistry.create(at('registry'), address)
    clone = await Clone.create(at('clone'))
    version = clone.version
    const single = readdirSync(at('clone/packages')).filter(name => name !== 'library')
    names = ['carillon', ...single.map(name => `@carillon/${name}`)]
    await clone.run(`git tag --annotate --message 'Release ${version}' v${version}
      npm run release -- --without-checks --repository ${repository} --registry ${images.name}`)

    mkdirSync(at('bin'))
    mkdirSync(at('github'))
    const gh = fileURLToPath(new URL('support/gh.mjs', import.meta.url))
    writeFileSync(at('bin/gh'), `#!/bin/sh\nexec node '${gh}' "$@"\n`, { mode: 0o755 })

    const pause = await buildPauseImage(folder)
    // containerd, skopeo and Helm all read this variable.
    vi.stubEnv('SSL_CERT_DIR', images.certificates)
    cluster = await KubernetesCluster.start(['iptables', 'iptables'], { images: [pause] })
    await cluster.net.host('registry')
    await cluster.net.join('switch', 'registry', [`${address}/24`])
    const upstream = (await clone.run('npm config get registry')).replace(/\/$/, '')
    npm = await NpmRegistry.start(cluster.net, 'registry', upstream)
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    npm?.[Symbol.dispose]()
    await cluster?.[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true, force: true })
  })

  it('publishes nothing while the image registry is down', async () => {
    const run = publish()
    expect(await run.exited).toBe(1)
    expect(run.log).toContain('skopeo inspect')
    expect(npm.published).toEqual([])
    await images.start(cluster.net, 'registry')
  })

  it('is completed by reruns after a kill, while npm scans, and after a failed upload', async () => {
    const killed = publish()
    npm.onPublished = () =>
      npm.published.length === 5 && process.kill(-(killed.child.pid ?? Number.NaN), 'SIGKILL')
    expect(await killed.exited, killed.log).toBe(null)
    expect(existsSync(at('github/release.json'))).toBe(false)

    for (const { name } of npm.published) npm.scanning.add(`${name}@${version}`)
    writeFileSync(at('github/outage'), '')
    const failed = publish()
    expect(await failed.exited, failed.log).toBe(1)
    expect(failed.log.match(/^Skipped .* still scanning/gm)).toHaveLength(5)
    npm.scanning.clear()
    expectOnNpm(version)
    expect(JSON.parse(read('github/release.json')).isDraft).toBe(true)

    rmSync(at('github/outage'))
    const log = await expectPublishing()
    expect(log.match(/^Skipped /gm)).toHaveLength(names.length + 2)
    expect(await expectPublishing('github')).toMatch(/^Skipped /)
    expect(images.pushes).toEqual([
      `/v2/example-owner/carillon/manifests/${version}`,
      `/v2/example-owner/charts/carillon/manifests/${version}`,
    ])
  })

  it('has downloads on GitHub that its checksums verify', async () => {
    const { body, ...release } = JSON.parse(read('github/release.json'))
    expect(release).toEqual({
      repository,
      tag: `v${version}`,
      isDraft: false,
      isPrerelease: version.includes('-'),
    })
    expect(body).toContain(`helm install carillon ${chart()} --version ${version} `)

    const files = [
      `carillon-${version}.tgz`,
      `carillon-v${version}.tar`,
      `carillon_${version}_amd64.deb`,
      `carillon_${version}_arm64.deb`,
    ]
    const verified = await shell('sha256sum --check --strict SHA256SUMS', at('github/downloads'))
    expect(verified.split('\n')).toEqual(files.map(file => `${file}: OK`))
    await shell(
      `tar -xf github/downloads/carillon-v${version}.tar && cd release && sha256sum --check SHA256SUMS`,
      folder,
    )
  })

  it('has a Debian package with its home page, its licences, and a version that sorts before the next', async () => {
    const file = `github/downloads/carillon_${version}_amd64.deb`
    expect(await shell(`dpkg-deb --field ${file} Homepage`, folder)).toBe(site)
    expect(await shell(`dpkg-deb --field ${file} Version`, folder)).toBe(version.replace('-', '~'))
    await shell(`dpkg-deb --extract ${file} deb`, folder)
    const notices = read('deb/usr/share/doc/carillon/THIRD-PARTY-NOTICES.txt')
    expectNotices(notices, [...packagesInProgram(at('deb/usr/lib/carillon/packages/cli')), 'preact'])
    expect(notices).toContain('Copyright Node.js contributors')
  })

  it('has an image for x64 and ARM, with the licences', async () => {
    const { stdout } = await cluster.net.exec('client', 'skopeo', ['inspect', '--raw', `docker://${image()}`])
    expect(JSON.parse(stdout).manifests).toMatchObject([
      { platform: { architecture: 'amd64' } },
      { platform: { architecture: 'arm64' } },
    ])

    await cluster.net.exec('client', 'skopeo', [
      '--override-arch=arm64',
      'copy',
      `docker://${image()}`,
      `dir:${at('arm')}`,
    ])
    const [layer] = JSON.parse(read('arm/manifest.json')).layers
    // Docker before version 23 cannot pull zstd.
    expect(layer.mediaType).toBe('application/vnd.oci.image.layer.v1.tar+gzip')
    await shell(`tar -xzf ${layer.digest.replace('sha256:', '')} ./carillon`, at('arm'))
    const notices = read('arm/carillon/THIRD-PARTY-NOTICES.txt')
    expectNotices(notices, [...packagesInProgram(at('arm/carillon/packages/cli')), 'preact'])
    expect(notices).toContain('Copyright Node.js contributors')

    // `release` is the extracted download from GitHub.
    const sources = [...notices.matchAll(/^ {2}(\S+) (?:\d+:)?(\d\S*) \(.+\)$/gm)]
    expect(sources.map(([, name]) => name)).toEqual(expect.arrayContaining(['glibc', 'iptables', 'nftables']))
    expect(readdirSync(at('release/image/sources'))).toEqual(
      expect.arrayContaining(sources.map(([, name, sourceVersion]) => `${name}_${sourceVersion}.dsc`)),
    )
  })

  it('has programs whose static Pod names the published image', async () => {
    await shell(
      `mkdir packed && tar -xzf github/downloads/carillon-${version}.tgz --directory packed`,
      folder,
    )
    await shell(`tar -xzf clone/release/npm/carillon-cli-${version}.tgz --directory packed`, folder)
    const programs = [
      'packed/package',
      'packed/package/lib/cli',
      'deb/usr/lib/carillon/packages/cli',
      'arm/carillon/packages/cli',
    ]
    for (const program of programs)
      expect(`${JSON.parse(read(`${program}/package.json`)).imageRepository}:${version}`, program).toBe(
        image(),
      )
    const flags = '--address 10.0.0.9 --hosts 10.0.0.1,10.0.0.2 --gossip-key-file /etc/carillon/gossip.key'
    const pod = await shell(
      `node deb/usr/lib/carillon/packages/cli/bin/carillon.js control-plane ${flags}`,
      folder,
    )
    expect(pod).toContain(`image: ${image()}\n`)
  })

  it('has an image archive that containerd imports under the published name', async () => {
    const index = JSON.parse(await shell(`tar -xOf release/image/carillon-${version}.tar index.json`, folder))
    expect(index.manifests).toContainEqual(
      expect.objectContaining({
        annotations: { 'io.containerd.image.name': image(), 'org.opencontainers.image.ref.name': version },
      }),
    )
  })

  it('has a site that links to the source, installs by name, and has its licences', () => {
    const page = read('clone/release/manual/docs/kubernetes/install.html')
    expect(page).toContain(`href="${url}"`)
    expect(page).toContain(chart())
    expectNotices(read('clone/release/manual/THIRD-PARTY-NOTICES.txt'), ['vitepress', 'mermaid', 'lunr'])
    const files = readdirSync(at('clone/release/manual'), { recursive: true, encoding: 'utf8' })
    expect(files.filter(name => /\.(woff2?|[ot]tf|eot)$/.test(name))).toEqual([])
  })

  it("installs by name, and runs its README's program", async () => {
    expect(await followReadme(await packedReadme(), npm.user)).toBe(version)
  })

  it('installs from the registry with one Helm command, and fails over', async () => {
    await cluster.kubectl('create', 'namespace', 'metallb-system')
    await cluster.kubectl(
      'label',
      'namespace',
      'metallb-system',
      'pod-security.kubernetes.io/enforce=privileged',
    )
    await cluster.helm('install', 'carillon', chart(), '--version', version, ...system)
    for (const what of ['daemonset/carillon-speaker', 'deployment/carillon-controller'])
      await eventually(what, () =>
        cluster.kubectl('rollout', 'status', what, ...system, '--timeout=50s').catch(() => undefined),
      )
    const pulled = await cluster.kubectl('get', 'pods', ...system, '-o', 'jsonpath={..containers[*].image}')
    expect([...new Set(pulled.split(' '))]).toEqual([image()])

    const pool = configuration('IPAddressPool', 'lan', {
      addresses: ['10.89.0.200-10.89.0.219', 'fd89::200-fd89::219'],
    })
    await eventually('the webhooks to admit a pool', () =>
      cluster.apply(pool, configuration('L2Advertisement', 'lan', {})).catch(() => undefined),
    )
    await cluster.apply(JSON.parse(JSON.stringify(webServers).replace(currentImage, image())))
    await cluster.kubectl('rollout', 'status', 'daemonset/web', '--timeout=55s')
    // With `Local`, the response names the owner.
    const { name, owner } = await cluster.serviceNotOnFirst(one =>
      webService(one, {}, { externalTrafficPolicy: 'Local' }),
    )
    const [vip] = await cluster.addressesOfService(name)
    const expectOwner = (node: string): Promise<unknown> =>
      eventually(
        `an answer from ${node}`,
        () => cluster.net.exec('client', 'curl', ['--silent', '--max-time', '1', `http://${vip}/`]),
        ({ stdout }) => stdout === node,
      )
    await expectOwner(owner)
    await cluster.cut(owner, true)
    await expectOwner('n1')
    await cluster.cut(owner, false)
  })

  it("replaces a clone's chart with the options of the upgrade guide, and keeps the other values", async () => {
    const upgrade = (...args: readonly string[]) => cluster.helm('upgrade', 'carillon', ...args, ...system)
    await upgrade(at('clone/deploy/helm/carillon'), '--set', 'image.tag=imported,logLevel=warn')
    await upgrade(chart(), '--version', version, '--reset-then-reuse-values', '--set', 'image.tag=')
    const speaker = await cluster.kubectl(
      'get',
      'daemonset/carillon-speaker',
      ...system,
      '-o',
      'jsonpath={..containers[0]}',
    )
    expect(JSON.parse(speaker)).toMatchObject({
      image: image(),
      args: expect.arrayContaining(['--log-level=warn']),
    })
  })

  it('is followed by a prerelease, its release, and a patch that changes one package', async () => {
    const bump = async (words: string): Promise<string> => {
      const before = clone.version
      await clone.run(`npm run lerna -- version ${words} --yes`)
      const after = clone.version
      expect(await clone.run('git status --porcelain && git describe --exact-match')).toBe(`v${after}`)
      expect(read('clone/README.md')).toContain(`carillon-${after}.tgz`)
      expect(read('clone/README.md')).not.toContain(`carillon-${before}.tgz`)
      // A maintainer writes the changelog's section first. This test learns the version only from Lerna.
      await clone.run(`sed -i '0,/^## /s//## ${after}\\n\\nA fix.\\n\\n## /' CHANGELOG.md
        git commit --all --amend --no-edit && git tag --force --annotate --message 'Release ${after}' v${after}`)
      // The build installs from the frozen lock file. The tests find each manifest and page with another version.
      await clone.run('npm run build && npx vitest run --project repository versions.test.ts')
      return after
    }

    const candidate = await bump('prerelease --preid rc')
    const [, major, minor, patch] = /^(\d+)\.(\d+)\.(\d+)-rc\.\d+$/.exec(candidate) ?? []
    expect(await bump('patch')).toBe(`${major}.${minor}.${patch}`)
    await clone.run(
      `echo '// A fix.' >> packages/vrrp/src/index.ts && git commit --all --message 'vrrp: a fix'`,
    )
    const patched = await bump('patch')
    expect(patched).toBe(`${major}.${minor}.${Number(patch) + 1}`)

    await shell('rm -r release && node --input-type=module --eval "$SCRIPT"', clone.folder, {
      SCRIPT: packScript,
    })
    await expectPublishing('npm')
    expectOnNpm(patched)
    expect(await packedReadme()).toContain('\nnpm install carillon\n')

    mkdirSync(at('single'))
    await shell('npm init --yes && npm install @carillon/speaker', at('single'), npm.user)
    await shell(
      `node --input-type=module --eval "import { createSpeaker } from '@carillon/speaker'"`,
      at('single'),
    )
    const installed = await shell('npm ls --all --parseable --long', at('single'))
    expect([...new Set(installed.match(/(?<=:@carillon\/[\w-]+@)[^:\n]+/g))]).toEqual([patched])
  })
})
