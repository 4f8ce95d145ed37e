// Dry run of an npm release: bumps the version in a clone of this repository, packs it as `npm run release`
// does, publishes the tarballs to a mock registry in this process, and installs `carillon` from there.
// Nothing is published externally. Requires a build of a committed tree.
//
//   node scripts/rehearse-release.mjs
import './lib/node-version.mjs'
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { json } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { published } from './lib/pack.mjs'
import { at, manifest, readJson } from './lib/project.mjs'
import { npmRegistry } from './lib/registry.mjs'
import { main, run, Stop } from './lib/run.mjs'

/** @import { IncomingMessage, ServerResponse } from 'node:http' */

/**
 * The body of the request that `npm publish` sends.
 *
 * @typedef {{
 *   access: string,
 *   'dist-tags': { latest: string },
 *   versions: Record<string, Partial<Record<'dependencies' | 'optionalDependencies', Record<string, string>>>>,
 *   _attachments: Record<string, { length: number, data: string }>,
 * }} Publication
 */

await main(async () => {
  const clone = mkdtempSync(join(tmpdir(), 'carillon-release-'))
  const publications = new Map()
  const upstream = await npmRegistry()
  const server = createServer((request, response) =>
    request.method === 'PUT'
      ? receive(request, response, publications)
      : serve(request, response, publications, upstream),
  )
  await new Promise(resolve => server.listen(0, '127.0.0.1', () => resolve(undefined)))
  const registry = `127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`
  try {
    await prepare(clone)
    await must('npm', ['run', 'lerna', '--', 'version', 'minor', '--yes'], { cwd: clone })
    const { version } = readJson(join(clone, 'package.json'))
    await checkVersion(clone, version)
    console.log(`lerna version: ${manifest.version} -> ${version}`)

    const { packPackages } = await import(pathToFileURL(join(clone, 'scripts/lib/pack.mjs')).href)
    const { packJoined } = await import(pathToFileURL(join(clone, 'scripts/lib/pack-joined.mjs')).href)
    const folder = join(clone, 'release')
    const tarballs = { ...(await packPackages(folder)), [manifest.name]: await packJoined(folder) }
    const env = { [`npm_config_//${registry}/:_authToken`]: 'rehearsal' }
    for (const tarball of Object.values(tarballs))
      await must('npm', ['publish', '--registry', `http://${registry}/`, tarball], { cwd: clone, env })
    for (const name of Object.keys(tarballs)) check(name, version, publications)
    console.log(
      `npm publish: ${publications.size} packages published, none with a workspace range in its dependencies`,
    )
    await checkInstall(registry)
    console.log(`npm install: ${manifest.name} installs by name, and imports`)
  } finally {
    server.close()
    rmSync(clone, { recursive: true, force: true })
  }
})

/**
 * Clones the repository and copies the build output into the clone.
 *
 * @param {string} clone
 */
async function prepare(clone) {
  await git(clone, ['clone', '--quiet', '--local', at(), clone])
  await git(clone, ['checkout', '--quiet', '-B', 'main'])
  await git(clone, ['config', 'user.name', 'rehearsal'])
  await git(clone, ['config', 'user.email', 'rehearsal@localhost'])
  for (const { folder } of published()) {
    const copy = join(clone, 'packages', basename(folder))
    cpSync(join(folder, 'dist'), join(copy, 'dist'), { recursive: true })
  }
}

/**
 * Checks that the new version is committed and tagged, has replaced the old version everywhere, and matches
 * the lockfile.
 *
 * @param {string} clone
 * @param {string} version
 */
async function checkVersion(clone, version) {
  const grep = ['grep', '--line-number', '--fixed-strings', manifest.version, '--']
  const places = ['lerna.json', 'package.json', 'packages/*/package.json', 'deploy']
  const { output } = await run('git', [...grep, ...places], { cwd: clone, capture: true })
  const old = output.split('\n').filter(line => /version|carillon/i.test(line.split(':').slice(2).join(':')))
  const forgotten = old.filter(line => !line.includes('README.md'))
  if (forgotten.length > 0) throw new Stop(`The old version remains in:\n${forgotten.join('\n')}`)
  await git(clone, ['diff', '--exit-code', 'HEAD', `v${version}`])
  const args = ['--yes', manifest.packageManager, 'install', '--frozen-lockfile', '--lockfile-only']
  await must('npx', args, { cwd: clone, env: { CI: 'true' } })
  rmSync(join(clone, 'node_modules'), { recursive: true, force: true })
  symlinkSync(at('node_modules'), join(clone, 'node_modules'))
  // The package `carillon` is bundled with these tools and dependencies.
  for (const folder of ['test', ...published().map(pkg => join('packages', basename(pkg.folder)))])
    cpSync(at(folder, 'node_modules'), join(clone, folder, 'node_modules'), {
      recursive: true,
      verbatimSymlinks: true,
    })
}

/**
 * Installs the package `carillon` by name into an empty project, and imports it.
 *
 * @param {string} registry
 */
async function checkInstall(registry) {
  const cwd = mkdtempSync(join(tmpdir(), 'carillon-user-'))
  try {
    writeFileSync(join(cwd, 'package.json'), '{ "private": true }\n')
    await must('npm', ['install', '--registry', `http://${registry}/`, '--no-audit', manifest.name], { cwd })
    const program = `import { createSpeaker } from '${manifest.name}'`
    await must(process.execPath, ['--input-type=module', '--eval', program], { cwd })
  } finally {
    rmSync(cwd, { recursive: true })
  }
}

/**
 * The mock registry records a publication.
 *
 * @param {IncomingMessage} request
 * @param {ServerResponse} response
 * @param {Map<string, Publication>} publications
 */
async function receive(request, response, publications) {
  const body = /** @type {Publication & { name: string }} */ (await json(request))
  publications.set(body.name, body)
  response.writeHead(201, { 'content-type': 'application/json' }).end('{"ok":true}')
}

/**
 * The mock registry serves a published package or its tarball, and redirects to the real registry for third-party packages.
 *
 * @param {IncomingMessage} request
 * @param {ServerResponse} response
 * @param {Map<string, Publication>} publications
 * @param {string} upstream
 */
function serve({ url = '' }, response, publications, upstream) {
  const [name, tarball] = decodeURIComponent(url.slice(1)).split('/-/')
  const isOurs = name === manifest.name || name.startsWith('@carillon/')
  if (!isOurs) return response.writeHead(307, { location: `${upstream}${url}` }).end()

  const publication = publications.get(name)
  if (!publication) return response.writeHead(404).end('{"error":"not found"}')
  const { _attachments, ...metadata } = publication
  if (tarball) return response.end(Buffer.from(Object.values(_attachments)[0].data, 'base64'))
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(metadata))
}

/**
 * @param {string} command
 * @param {string[]} args
 * @param {import('./lib/run.mjs').RunOptions} options
 */
async function must(command, args, options) {
  const { code, output } = await run(command, args, { capture: true, ...options })
  if (code !== 0) throw new Stop(`${command} ${args.join(' ')} failed.\n${output}`)
}

/**
 * @param {string} cwd
 * @param {string[]} args
 */
async function git(cwd, args) {
  const { code, output } = await run('git', args, { cwd, capture: true })
  if (code !== 0) throw new Stop(`git ${args.join(' ')} failed.\n${output}`)
}

/**
 * Checks that a package was published in an installable form.
 *
 * @param {string} name
 * @param {string} version
 * @param {Map<string, Publication>} publications
 */
function check(name, version, publications) {
  const body = publications.get(name)
  if (!body) throw new Stop(`${name} was not published.`)
  const released = body.versions[version]
  if (!released)
    throw new Stop(`${name} was published as ${Object.keys(body.versions).join(', ')}, not ${version}.`)
  if (body['dist-tags'].latest !== version) throw new Stop(`${name} ${version} is not tagged latest.`)
  // Only a scoped package is restricted by default.
  if (name.startsWith('@') && body.access !== 'public')
    throw new Stop(`${name} is published with the access ${body.access}.`)
  const needed = { ...released.dependencies, ...released.optionalDependencies }
  for (const [dependency, range] of Object.entries(needed))
    if (!/^\^?\d/.test(range) || (dependency.startsWith('@carillon/') && range !== `^${version}`))
      throw new Stop(`${name} depends on ${dependency} ${range}.`)
  const [attachment] = Object.values(body._attachments)
  if (!(attachment?.length > 1000)) throw new Stop(`The tarball of ${name} is empty.`)
}
