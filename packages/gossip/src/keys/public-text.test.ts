import { generateKeyPairSync } from 'node:crypto'
import { seededRandom } from '@carillon/runtime/testing'
import { describe, expect, it } from 'vitest'
import { whyNoKey } from './public-text.ts'

const secret = 'q3Zk8vN1xW0pLr7TgYh2Bc5dEf6AaJmUs9OiKl4+/nM='
const why = (content: string | Uint8Array | readonly number[]) =>
  whyNoKey(typeof content === 'string' ? Buffer.from(content) : Uint8Array.from(content), 'key')
const pem = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })

const placeholders = [
  '{{ carillon_gossip_key }}',
  "{{ lookup('file', '/run/secrets/gossip') }}",
  // biome-ignore-start lint/suspicious/noTemplateCurlyInString: these are the placeholders of other template languages
  '${{ secrets.GOSSIP_KEY }}',
  '${CARILLON_GOSSIP_KEY}',
  '${CARILLON_KEY:-none at all}',
  '${var.carillon_gossip_key}',
  // biome-ignore-end lint/suspicious/noTemplateCurlyInString: the end of those placeholders
  '$CARILLON_GOSSIP_KEY_2',
  '$carillon_gossip_key',
  '$carillonGossipKey',
  '$(openssl rand -base64 32)',
  '<%= @carillon_gossip_key %>',
  '{% include "gossip.key" %}',
  '%{lookup("gossip_key")}',
  '@CARILLON_GOSSIP_KEY@',
  '<paste your key here>',
]

describe.each([
  ['as it is', (text: string) => text],
  ['with CRLF and a BOM', (text: string) => `\ufeff${text.replaceAll('\n', '\r\n')}`],
  ['in UTF-16', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
])('a key file, saved %s,', (_, save) => {
  it.each(placeholders)('is refused for the placeholder %s', text => {
    for (const line of [text, `"${text}"`, `  '${text}' `])
      expect(why(save(`${line}\n`))).toBe('line 1 of key is a template placeholder')
    expect(why(save(`# keys\n${secret}\n${text}`))).toBe('line 3 of key is a template placeholder')
  })

  it.each([
    [pem, 'line 1 of key is a PEM header'],
    [`Bag Attributes\n${pem}`, 'line 2 of key is a PEM header'],
    ['$ANSIBLE_VAULT;1.1;AES256\n6231336539666234\n', 'line 1 of key is encrypted with Ansible Vault'],
    ['{\n "data": "ENC[AES256_GCM,data:Tr7o]"\n}\n', 'line 2 of key is encrypted with SOPS'],
    ['# This file is managed by Ansible\n\n', 'key has only comments or blank lines'],
    [`#${secret}`, 'key has only comments or blank lines'],
    [`; managed by Puppet\n${secret}\n`, 'line 1 of key is a comment, but only "#" starts a comment'],
    [`# key\n// generated\n${secret}\n`, 'line 2 of key is a comment, but only "#" starts a comment'],
    ['# This file is managed by Ansible\nsecret\n', 'the secret in key has fewer than 16 bytes'],
    ['fifteen-letters\n', 'the secret in key has fewer than 16 bytes'],
    ['        indented\n', 'the secret in key has fewer than 16 bytes'],
  ])('is refused for %j', (text, cause) => expect(why(save(String(text)))).toBe(cause))

  it.each([
    'sixteen--letters',
    'correct horse battery staple\n',
    `"${secret}"\n`,
    `KEY=${secret}\n`,
    `//${secret.slice(2)}\n`,
    `;${secret}\n`,
    '$2b$12$KIXQJ4n0mE7uZp9rT1sVwe\n',
    // biome-ignore lint/suspicious/noTemplateCurlyInString: a passphrase that contains a placeholder
    'pass${word}-with-more-text\n',
    `# {{ ansible_managed }}\n${secret}\n`,
    `${secret}\n; the previous key was removed\n`,
  ])('is accepted with %j', text => expect(why(save(text))).toBeUndefined())
})

it('refuses an empty file, and 15 raw bytes', () => {
  expect(why('')).toBe('key is empty')
  expect(why(Buffer.alloc(15, 1))).toBe('the secret in key has fewer than 16 bytes')
})

it.each([0x09, 0x0a, 0x0d, 0x20, 0xa0])('counts the byte %i at both ends of 16 raw bytes', byte => {
  expect(why([byte, ...Buffer.alloc(14, 0xc8), byte])).toBeUndefined()
})

it.each([
  Buffer.concat([Buffer.from('# This file is managed by Ansible\n'), Buffer.alloc(32, 1)]),
  Buffer.from(`# This file is managed by Ansible\n${secret}\n`, 'utf16le'),
])('refuses a comment that would be a part of the key', content => {
  expect(why(content)).toBe('line 1 of key is a comment in a file that is not plain text')
})

it('refuses none of 100,000 random keys of each kind, unless it looks like a comment', () => {
  const random = seededRandom(1)
  const below = (limit: number) => Math.floor(random() * limit)
  const bytes = (from: number, count: number) =>
    Buffer.from(Array.from({ length: 16 + below(17) }, () => from + below(count)))
  const kinds = [() => `${bytes(0, 256).toString('base64')}\n`, () => bytes(0, 256), () => bytes(0x20, 95)]
  const looksLikeComment = /^\s*(#|; |\/\/ )/

  const refused = []
  for (const draw of kinds)
    for (let count = 0; count < 100_000; count++) {
      const key = Buffer.from(draw())
      if (why(key) !== undefined) refused.push(key.toString('latin1'))
    }
  expect(refused.filter(key => !looksLikeComment.test(key))).toEqual([])
  expect(refused.length).toBeLessThan(2000)
}, 60_000)
