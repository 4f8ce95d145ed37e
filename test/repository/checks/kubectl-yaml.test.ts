import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { env } from 'node:process'
import { manifestsOnDisk } from '@carillon/core'
import { readObjectsOnce } from '@carillon/core/unstable'
import type { UnknownRecord } from '@carillon/runtime/unstable'
import { expect, it } from 'vitest'
import { clusterProgram } from '../../support/cluster-programs.ts'
import { missing } from '../../support/missing.ts'

/** Single-line YAML values, separated by two spaces. */
const values = String.raw`
  no  No  nO  off  on  y  N  ~  null  none  TRUE  tRue  010  0o10  08  0777  0x1f  -0x1f  0b11  +5  -5  -.5  .5  1.  1_000  _1  1e3  1E+3
  1.10  00  -0  .  +  1a  1.2.3  10.0.0.0/24  65000:1  190:20:30  2024-01-01  2024-01-01T00:00:00Z  12345678901  ::1  2001:db8::1
  a:b  a#b  it's  a]  a,b  http://{{host}}/  x{{y}}  "{{x}}"  "a"  'it''s'  "a\tb"  "\x41\u00e9"  "no"  "a"#b  !!str 5  !!int "5"
  !!bool "yes"  !a b  &a b  é  –  []  {}  [a,]  {a}  {a:1}  {"a":1}  {a: b:c}  [a: 1]  [[1, 2], [3]]  [http://x, "a b", 'c, d']
  {yes: 1}  {010: 1}  {1.50: 1}  {a: 1, a: 2}  {? a : 1}  {"<<": {a: 1}}  {<<: {a: 1}}  {a: "b", c: 'd}'}  |  >-
`
  .trim()
  .split(/\s{2,}/)

/** Multi-line YAML values, each starting with its key. */
const lines: readonly string[] = [
  "value: '{\n  a\n}'",
  'value:\n  b: "a\n b"',
  "value:\n  b: 'a\n\n  c\n  d'",
  'value: "a\\\n  b"',
  'value: {a: "b\nc", d: [1,\n2]} # x',
  'value:\n  b: [\n  1,\n  # no ] here\n  2\n  ]',
  'value:\n  b: {\n    x: "}",\n  y: \'{\'\n  }',
  'value: a\n  b\n\n  c',
  'value:\n- a\n- b: 1\n  c: 2\n-\n  - d',
  'value:\n  a:\t1\t# x',
  'value: |\n  a\n\n   b\n # x',
  'value: |+\n  a\n\n',
  'value: >\n  a\n  b\n\n  c\n   d\n  e',
  'value: |2\n   a',
  'value:\n  ? a\n  : 1',
  'value:\n  a : 1\n  b c: 2',
  'value: &x {a: 1, b: 2}\nc: {<<: *x, b: 3}\nd: {b: 3, <<: *x}',
  'value: &x {a: 1}\nz: &z {a: 2, b: 2}\nc: {<<: [*x, *z]}\nd:\n  <<: *x\n  <<: *z',
  'value: &x\n  a: 1\nb: *x\nc: [*x, *x]',
  'value:\n  a: 1\n  a: 2',
]

it('parses manifests to the same values as kubectl', async context => {
  const why = missing('kubectl')
  context.skip(why !== undefined, why)
  const folder = mkdtempSync(join(tmpdir(), 'carillon-kubectl-'))
  try {
    const texts = [...values.map(value => `value: ${value}`), ...lines]
    for (const [i, text] of texts.entries())
      writeFileSync(
        join(folder, `${1000 + i}.yaml`),
        `apiVersion: example.com/v1\nkind: Test\nmetadata: { name: "${i}" }\n${text}\n`,
      )
    const read = async (path: string): Promise<readonly UnknownRecord[]> => {
      const { objects, problems } = await readObjectsOnce(manifestsOnDisk([path]))
      expect(problems).toEqual([])
      return objects
    }
    const ours = await read(folder)
    // An empty local patch makes kubectl parse the files without contacting a cluster.
    const args = ['patch', '--local', '-f', folder, '--type=merge', '-p', '{}', '-o', 'json']
    const output = execFileSync(clusterProgram('kubectl'), args, { env: { ...env, KUBECONFIG: '/dev/null' } })
    writeFileSync(join(folder, 'said.json'), output)
    const theirs = await read(join(folder, 'said.json'))
    expect(theirs).toHaveLength(texts.length)
    for (const [i, text] of texts.entries()) expect({ text, ...ours[i] }).toEqual({ text, ...theirs[i] })
  } finally {
    rmSync(folder, { recursive: true })
  }
})
