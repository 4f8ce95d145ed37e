import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { accidentalKeyOf } from './accidental-key.ts'

const bytesOf = (seed: number, length: number): Buffer =>
  createHash('shake256', { outputLength: length }).update(String(seed)).digest()
const key = bytesOf(0, 32).toString('base64')
const binary = (header: string, length: number): Buffer =>
  Buffer.concat([Buffer.from(header, 'latin1'), bytesOf(1, length - header.length)])

describe('an accidental key', () => {
  it.each<[string | Buffer, number, string]>([
    [`-----BEGIN OPENSSH PRIVATE KEY-----\n${key}\n`, 1, 'PEM header'],
    [`# key\r\n\r\n-----BEGIN PRIVATE KEY-----\r\n${key}\r\n`, 3, 'PEM header'],
    [Buffer.from(`\ufeff# key\n; managed\n${key}\n`, 'utf16le'), 2, 'comment'],
    ...['; Puppet', '// generated', '//generated', '-- key', '/* key */', '<!-- key -->', 'REM key'].map(
      (line): [string, number, string] => [`${line}\n${key}\n`, 1, 'comment'],
    ),
    [Buffer.from(`; clé\n${key}\n`, 'latin1'), 1, 'comment'],
    [`${key}\n; the next key follows in January\n`, 2, 'comment'],
    [`//${key}\n`, 1, 'comment'],
    ...[
      '{{ gossip_key }}',
      '$\u007bKEY}',
      '$KEY',
      '<%= @key %>',
      '<your key>',
      '@KEY@',
      '__GOSSIP_KEY__',
      'changeme',
    ].map((line): [string, number, string] => [`${line}\n`, 1, 'placeholder']),
    ['$ANSIBLE_VAULT;1.1;AES256\n6231336539666234\n', 1, 'Ansible Vault'],
    ['{\n\t"data": "ENC[AES256_GCM,data:abc=,type:str]"\n}\n', 2, 'SOPS'],
    [binary('age-encryption.org/v1\n-> X25519 ', 240), 1, 'with age'],
    [`-----BEGIN PGP MESSAGE-----\n\n${key}\n`, 1, 'GPG'],
    [binary('\x8c\x0d\x04\x09\x03', 120), 1, 'GPG'],
    [binary('\x85\x01\x8c\x03', 504), 1, 'GPG'],
    [binary('\0GITCRYPT\0', 67), 1, 'git-crypt'],
    [binary('Salted__', 64), 1, 'OpenSSL'],
    [`${binary('Salted__', 48).toString('base64')}\n`, 1, 'OpenSSL'],
    [binary('\x1f\x8b\x08', 76), 1, 'binary data'],
    [Buffer.from(key, 'utf16le'), 1, 'binary data'],
    [`"${key}"\n`, 1, 'quotes'],
    [`  ${key}\n`, 1, 'starts with white space'],
    [`${key.slice(0, 22)} \n`, 1, 'ends with white space'],
    [`GOSSIP_KEY=${key}\n`, 1, 'assignment'],
    [`secretkey: ${key}\n`, 1, 'assignment'],
    [`---\n${key}\n`, 1, 'separator'],
    [`gossip\n${key}\n`, 1, 'too short'],
    ['version https://git-lfs.github.com/spec/v1\n', 1, 'does not look like base64'],
  ])('is found with its line and cause: case %#', (content, line, cause) => {
    expect(accidentalKeyOf(Buffer.from(content))).toEqual({ line, cause: expect.stringContaining(cause) })
  })
})

describe('a real key', () => {
  const base64 = (seed: number, length: number): string => bytesOf(seed, length).toString('base64')

  it.each<[string, (seed: number) => string | Buffer]>([
    ['openssl rand -base64 32', seed => `${base64(seed, 32)}\n`],
    ['openssl rand -base64 64', seed => `${base64(seed, 64).replace(/.{64}/, '$&\n')}\n`],
    ['base64 with a short last line', seed => `${base64(seed, 64).replace(/.{76}/, '$&\n')}\n`],
    ['a rotation', seed => `\ufeff# keys\r\n${base64(seed, 32)} \r\n\r\n${base64(-seed, 32)}\r\n`],
    ['the controller', seed => base64(seed, 32).replaceAll('=', '')],
    ['MetalLB', seed => base64(seed, 16).replaceAll('=', '')],
    ['base64url', seed => bytesOf(seed, 32).toString('base64url')],
    ['openssl rand -hex 32', seed => `${bytesOf(seed, 32).toString('hex')}\n`],
    ['16 raw bytes', seed => bytesOf(seed, 16)],
    ['32 raw bytes', seed => bytesOf(seed, 32)],
    ['64 raw bytes', seed => bytesOf(seed, 64)],
  ])('from %s is not reported', (_, make) => {
    const seeds = Array.from({ length: 5000 }, (_, seed) => seed)
    expect(seeds.filter(seed => accidentalKeyOf(Buffer.from(make(seed))))).toEqual([])
  })

  it('may start like a comment', () => {
    expect(accidentalKeyOf(Buffer.from(`//${key.slice(2)}\n`))).toBeUndefined()
  })
})
