import { describe, expect, it } from 'vitest'
import { collect } from '../collect.ts'
import { parseResource } from './parse.ts'
import type { Secret } from './secret.ts'

const secret = (fields: object) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'key', namespace: 'metallb-system' },
  type: 'kubernetes.io/basic-auth',
  ...fields,
})

describe('a Secret', () => {
  it('returns its values as text, preferring stringData', () => {
    const { resource } = parseResource(
      secret({ data: { password: 'b2xk', user: 'cm9\nvdA==', empty: '' }, stringData: { password: 'new' } }),
    ) ?? { resource: undefined }
    const read = resource as Secret
    expect(read.type).toBe('kubernetes.io/basic-auth')
    expect(read.data).toEqual({ password: btoa('new'), user: btoa('root'), empty: '' })
  })

  it.each(['=', '==', 'a===', 'abc', 'ab=c', 'a=bc', 'abcd=', 'ab!='])('rejects %s as base64', text => {
    expect(parseResource(secret({ data: { password: text } }))?.problems).toMatchObject([
      { field: 'data.password', message: 'is not base64; plain text belongs in stringData' },
    ])
  })

  it.each(['', 'YQ==', 'YWI=', 'YWJj', '+/+/', 'A'.repeat(10_000_000)])(
    'accepts base64 of any length',
    text => {
      expect(parseResource(secret({ data: { password: text } }))?.problems).toEqual([])
    },
  )

  it('never shows a value in a problem', () => {
    const result = parseResource(
      secret({
        data: { password: 'hunter2!', other: ['hunter2'] },
        stringData: { third: { hunter2: 'hunter2' } },
      }),
    )
    expect(result?.resource).toBeUndefined()
    expect(result?.problems.map(({ field }) => field)).toEqual([
      'data.password',
      'data.other',
      'stringData.third',
    ])
    expect(JSON.stringify(result)).not.toContain('hunter2')
  })

  it.each([
    ['SOPS has encrypted', secret({ stringData: { password: 'ENC[AES256_GCM,data:x]' }, sops: {} })],
    ['SOPS has encrypted', secret({ data: { password: 'ENC[AES256_GCM,data:x]' } })],
    [
      'a SealedSecret becomes',
      {
        apiVersion: 'bitnami.com/v1alpha1',
        kind: 'SealedSecret',
        metadata: { name: 'key', namespace: 'metallb-system' },
        spec: { encryptedData: { password: 'x' } },
      },
    ],
    [
      'an ExternalSecret becomes',
      {
        apiVersion: 'external-secrets.io/v1',
        kind: 'ExternalSecret',
        metadata: { name: 'from-vault', namespace: 'metallb-system' },
        spec: { target: { name: 'key' } },
      },
    ],
  ])('that %s exists without its values', (_, object) => {
    expect(parseResource(object)).toMatchObject({
      resource: {
        kind: 'Secret',
        metadata: { name: 'key', namespace: 'metallb-system' },
        data: {},
        isSealed: true,
      },
      problems: [],
    })
  })

  it('may also exist in sealed form', () => {
    const read = (object: object): Secret => parseResource(object)?.resource as Secret
    const plain = read(secret({ stringData: { password: 'x' } }))
    const sealed = read(secret({ stringData: { password: 'ENC[x]' } }))
    for (const secrets of [
      [plain, sealed, sealed],
      [sealed, sealed, plain],
    ])
      expect(collect(secrets, [])).toMatchObject({ secrets: [plain], problems: [] })
    expect(collect([plain, plain], []).problems).toHaveLength(1)
  })
})
