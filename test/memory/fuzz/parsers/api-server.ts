import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { clone } from '../../../../packages/test-apiserver/src/api/clone.ts'
import type { KubeObject } from '../../../../packages/test-apiserver/src/api/object.ts'
import { parseJson, parseYaml } from '../../../../packages/test-apiserver/src/http/body.ts'
import { jsonPatch } from '../../../../packages/test-apiserver/src/patch/json-patch.ts'
import { mergePatch } from '../../../../packages/test-apiserver/src/patch/merge-patch.ts'
import { strategicPatch } from '../../../../packages/test-apiserver/src/patch/strategic-patch.ts'
import type { Schema } from '../../../../packages/test-apiserver/src/schema/schema.ts'
import { fieldSelector, labelSelector } from '../../../../packages/test-apiserver/src/store/selector.ts'
import { assertUnpolluted, coded, type Parser, textOf } from '../parser.ts'

const service = (): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', labels: { app: 'web', tier: '2' } },
  ports: [{ port: 80 }, { port: 443 }],
})

const schema: Schema = {
  properties: { ports: { 'x-kubernetes-patch-strategy': 'merge', 'x-kubernetes-patch-merge-key': 'port' } },
}

/** Throws unless the value consists of plain JSON values, without inherited functions or replaced prototypes. */
function assertJson(value: unknown): void {
  assert.notEqual(typeof value, 'function')
  if (typeof value !== 'object' || value === null) return
  assert(
    Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype,
    'the prototype is replaced',
  )
  for (const item of Object.values(value)) assertJson(item)
}

/** A target that parses the input as a request body, and applies it to a Service. */
const patchTarget = (name: string, apply: (value: unknown, patch: unknown) => unknown): Parser => ({
  name,
  read: bytes =>
    coded(() => {
      const patched = apply(service(), parseJson(Buffer.from(bytes)))
      assertUnpolluted()
      assertJson(patched)
      return JSON.stringify(patched) === JSON.stringify(service()) ? 'unchanged' : `changed ${typeof patched}`
    }),
  words: [
    '/__proto__',
    '/constructor',
    '"__proto__"',
    '"$patch"',
    '{"toString":0}',
    'null',
    '[]',
    '/-',
    '~1',
  ],
})

const words = [',', '=', '!=', '!', ' in ', ' notin ', '(', ')', '>', ' '.repeat(200), 'constructor']

/** Selectors, patches and request bodies of the test API server. */
export const apiServerParsers: readonly Parser[] = [
  {
    name: 'label-selector',
    read: bytes => coded(() => String(labelSelector(textOf(bytes))({ app: 'web', tier: '2' }))),
    words,
  },
  {
    name: 'field-selector',
    read: bytes =>
      coded(() => String(fieldSelector(textOf(bytes), { 'metadata.name': () => 'web' }).matches(service()))),
    words,
  },
  patchTarget('json-patch', jsonPatch),
  patchTarget('merge-patch', mergePatch),
  patchTarget('strategic-patch', (value, patch) => strategicPatch(schema, value, patch)),
  {
    name: 'yaml-body',
    read: bytes =>
      coded(() => {
        const body = parseYaml(Buffer.from(bytes))
        assertJson(clone(body))
        return typeof body
      }),
    words: ['__proto__: ', '&a ', '*a', '<<: ', '\n  ', '- '],
  },
]
