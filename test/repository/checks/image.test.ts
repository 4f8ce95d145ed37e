import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env, execPath } from 'node:process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it } from 'vitest'

const repository = fileURLToPath(new URL('../../../', import.meta.url))

/** A fake container engine. It logs every call to `$CALLS`, and saves an archive that has a single tag. */
const engine = `#!/bin/sh -e
echo "$(basename "$0") $*" >> "$CALLS"
for word; do
  case $word in docker-archive:*) file=\${word#docker-archive:} file=\${file%%:*};; --output) next=1;; *) [ -z "$next" ] || file=$word; next=;; esac
done
case $1 in save|push) cd "$(dirname "$0")"; tar -cf "$file" manifest.json;; esac
`

let folder: string
const inside = (...parts: readonly string[]): string => join(folder, ...parts)

async function run(command: string, ...args: readonly string[]): Promise<string> {
  const path = `${inside('engines')}:${env.PATH}`
  const options = {
    cwd: folder,
    env: { ...env, PATH: path, CALLS: inside('engines', 'calls'), INIT_CWD: folder },
  }
  const { stdout } = await promisify(execFile)(command, args, options)
  return stdout.trim()
}

const git = (...words: readonly string[]): Promise<string> =>
  run('git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', ...words)

/** Creates a minimal checkout with the files that the script reads, and fake container engines. */
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'carillon-'))
  for (const part of [
    'scripts',
    'deploy/Dockerfile',
    'package.json',
    'packages/cli/package.json',
    '.dockerignore',
  ])
    cpSync(join(repository, part), inside(part), { recursive: true })
  mkdirSync(inside('engines'))
  for (const name of ['docker', 'podman', 'buildah'])
    writeFileSync(inside('engines', name), engine, { mode: 0o755 })
  writeFileSync(
    inside('engines', 'manifest.json'),
    '[{"Config":"a.json","RepoTags":["one"],"Layers":["b.tar"]}]',
  )
  await git('init', '--quiet')
  writeFileSync(inside('.git/info/exclude'), 'engines\n*.tar\n')
  await git('add', '.')
  await git('commit', '--quiet', '--message', 'All')
})
afterAll(() => rmSync(folder, { recursive: true }))

const version = (): string => JSON.parse(readFileSync(inside('packages/cli/package.json'), 'utf8')).version

/** Runs the image script and returns the tag that it prints. */
async function tagOf(...words: readonly string[]): Promise<string | undefined> {
  const printed = await run(execPath, 'scripts/image.mjs', '--save', 'out.tar', ...words)
  const [, tag] = /--set image\.tag=(\S+)/.exec(printed) ?? []
  expect(printed).toContain(`{ name: carillon, newTag: ${tag} }`)
  return tag
}

it('the image tag names the commit and changes only when the build inputs change', async () => {
  const commit = `${version()}-${await git('rev-parse', '--short=7', 'HEAD')}`
  expect(await tagOf()).toBe(commit)
  mkdirSync(inside('my-cluster'))
  writeFileSync(inside('my-cluster', 'kustomization.yaml'), 'resources: []\n')
  expect(await tagOf()).toBe(commit)
  const tags = [commit]
  for (const content of ['one', 'two']) {
    writeFileSync(inside('packages', 'new.ts'), content)
    const tag = await tagOf()
    expect(tag).toMatch(new RegExp(`^${commit}-[0-9a-f]{7}$`))
    expect(tags).not.toContain(tag)
    tags.push(tag ?? '')
  }
  rmSync(inside('packages', 'new.ts'))
})

it('refuses to build the image of a repository with an engine, which would not name that image', async () => {
  await expect(tagOf('--repository', 'example/carillon')).rejects.toThrow('--repository needs --with none')
})

it.each(['docker', 'podman', 'buildah'])(
  '%s saves the image under both tags, with fully qualified names',
  async name => {
    writeFileSync(inside('engines', 'calls'), '')
    const tag = await tagOf('--with', name, '--platform', 'linux/arm64')
    const names = [tag, version()].map(one => `docker.io/library/carillon:${one}`)
    const [, build = '', save = ''] = readFileSync(inside('engines', 'calls'), 'utf8').split('\n')
    const commit = (await git('rev-parse', 'HEAD')).trim()
    expect(build).toContain(
      `--tag ${names[0]} --tag ${names[1]} --build-arg CARILLON_COMMIT=${commit} --platform linux/arm64`,
    )
    const manifest = JSON.parse(await run('tar', '-xOf', 'out.tar', 'manifest.json'))
    if (name === 'buildah') expect(manifest[0].RepoTags).toEqual(names)
    else expect(save.endsWith(names.join(' '))).toBe(true)
  },
)
