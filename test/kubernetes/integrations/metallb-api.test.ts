import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { metallbSource } from '../../support/cluster/metallb.ts'
import { describeLab } from '../../support/lab/needs.ts'

interface Schema {
  readonly type?: string
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
}

interface Crd {
  readonly spec: {
    readonly names: { readonly kind: string }
    readonly versions: readonly {
      readonly name: string
      readonly schema: { readonly openAPIV3Schema: Schema }
    }[]
  }
}

const ourCrds = fileURLToPath(new URL('../../../deploy/crds/', import.meta.url))

const readAll = (folder: string, pattern: RegExp): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter(name => pattern.test(name))
    .map(name => readFileSync(join(folder, name), 'utf8'))

/** A schema and all that it contains, as `path: type`. */
const fieldsOf = (path: string, { type, properties = {}, items }: Schema): readonly string[] => [
  `${path}: ${type}`,
  ...Object.entries(properties).flatMap(([name, schema]) => fieldsOf(`${path}.${name}`, schema)),
  ...(items ? fieldsOf(`${path}[]`, items) : []),
]

/** The fields of all versions of MetalLB's kinds in a folder of CRDs. */
const fieldsIn = (folder: string): readonly string[] =>
  readAll(folder, /^metallb\.io_.*\.yaml$/).flatMap(text => {
    const { names, versions } = (parse(text) as Crd).spec
    return versions.flatMap(({ name, schema }) => fieldsOf(`${names.kind}/${name}`, schema.openAPIV3Schema))
  })

describeLab('API of the pinned MetalLB', ['go'], () => {
  it('has no field that our CRDs lack, or declare with another type', () => {
    const theirs = fieldsIn(join(metallbSource(), 'config/crd/bases'))
    expect(theirs).toContain('IPAddressPool/v1beta1.spec.addresses[]: string')
    const ours = new Set(fieldsIn(ourCrds))
    expect(theirs.filter(field => !ours.has(field))).toEqual([])
  })

  it('has no field in its Go types that its own CRDs lack', () => {
    const tags = readAll(join(metallbSource(), 'api'), /_types\.go$/).flatMap(text =>
      [...text.matchAll(/`json:"(\w+)/g)].map(([, name]) => name),
    )
    expect(tags).toContain('addresses')
    const fields = fieldsIn(join(metallbSource(), 'config/crd/bases'))
    const names = new Set(fields.map(field => /\.(\w+):/.exec(field)?.[1]))
    // `items` belongs to the list types, which have no CRD.
    expect(tags.filter(name => name !== 'items' && !names.has(name))).toEqual([])
  })
})
