import assert from 'node:assert/strict'
import { emptySnapshot } from '@carillon/core'
import { FakeClock } from '@carillon/core/testing'
import { Client, resourceTypes, type Transport } from '@carillon/kubernetes'
import {
  readCertificates,
  readKey,
} from '../../../../packages/kubernetes/src/certificates/parsed-certificates.ts'
import { loginOf } from '../../../../packages/kubernetes/src/client/kubeconfig/exec-plugin.ts'
import {
  expiryOf,
  readResponse,
} from '../../../../packages/kubernetes/src/client/kubeconfig/open-id-connect.ts'
import { HttpIpam } from '../../../../packages/kubernetes/src/ipam/http-ipam.ts'
import { IpamClient } from '../../../../packages/kubernetes/src/ipam/ipam-client.ts'
import { NetBox } from '../../../../packages/kubernetes/src/ipam/netbox.ts'
import { PhpIpam } from '../../../../packages/kubernetes/src/ipam/phpipam.ts'
import { microsecondsOf, readLease } from '../../../../packages/kubernetes/src/lease/lease-object.ts'
import { readLeases } from '../../../../packages/kubernetes/src/source/dhcp-lease-reports.ts'
import { ObjectStore } from '../../../../packages/kubernetes/src/source/object-store.ts'
import { watchedKinds } from '../../../../packages/kubernetes/src/source/watched-kind.ts'
import { readAdmissionReview } from '../../../../packages/kubernetes/src/webhook/admission-review.ts'
import {
  convert,
  readConversionReview,
} from '../../../../packages/kubernetes/src/webhook/conversion-review.ts'
import { validateChange } from '../../../../packages/kubernetes/src/webhook/validate-change.ts'
import { assertUnpolluted, coded, jsonOf, kindsOf, type Parser, textOf } from '../parser.ts'

/** A transport that responds to every request with `bytes`, in 100-byte chunks. */
const fixedTransport = (bytes: Uint8Array): Transport => ({
  server: 'https://api.test',
  async send() {
    return {
      status: 200,
      headers: {},
      body: (async function* () {
        for (let at = 0; at < bytes.length; at += 100) yield bytes.subarray(at, at + 100)
      })(),
    }
  },
  renew() {},
  async [Symbol.asyncDispose]() {},
})

/** Parses the input as a watch stream and applies the events to an object store. */
async function watch(bytes: Uint8Array): Promise<string> {
  const client = new Client({ transport: fixedTransport(bytes), clock: new FakeClock() })
  const types: string[] = []
  const store = new ObjectStore(watchedKinds.services)
  const end = await coded(async () => {
    await client.watch(resourceTypes.services, {
      resourceVersion: '1',
      timeoutSeconds: 1,
      opened: () => {},
      events: events => {
        types.push(...events.map(({ type }) => type))
        store.apply(events)
      },
    })
    return 'the end'
  })
  store.items()
  store.problems()
  assertUnpolluted()
  return `${kindsOf(types)} ${end}`
}

const list = (bytes: Uint8Array): Promise<string> =>
  coded(async () => {
    const client = new Client({ transport: fixedTransport(bytes), clock: new FakeClock() })
    const page = await client.list(resourceTypes.services)
    const store = new ObjectStore(watchedKinds.services)
    store.begin()
    store.stage(page.items)
    store.commit()
    assertUnpolluted()
    return `${store.items().length > 0 ? 'some' : 'no'} items`
  })

function admission(bytes: Uint8Array): Promise<string> {
  return coded(() => {
    const { change } = readAdmissionReview(textOf(bytes), 'IPAddressPool')
    if (!change) return 'not ours'
    const { allowed, problems, warnings } = validateChange(change, emptySnapshot, 'carillon-system')
    assertUnpolluted()
    const fields = kindsOf(problems.map(({ field }) => field.replace(/\d+/g, 'n'))).slice(0, 300)
    return `${change.operation} ${allowed} ${fields} ${warnings.length > 0}`
  })
}

function conversion(bytes: Uint8Array): Promise<string> {
  return coded(() => {
    const result = convert(readConversionReview(textOf(bytes)))
    assertUnpolluted()
    return Object.keys(result).join()
  })
}

/** Each IPAM backend lists and allocates IPs, against a server that sends the input as its first responses, and then fails. */
async function ipamResponse(bytes: Uint8Array): Promise<string> {
  const clock = new FakeClock()
  const client = (): IpamClient => {
    const server = fixedTransport(bytes)
    let requests = 0
    // Without the limit, a page that names a next page would be repeated forever.
    const send: Transport['send'] = async request => ({
      ...(await server.send(request)),
      status: ++requests > 5 ? 400 : 200,
    })
    return new IpamClient({ ...server, send }, clock)
  }
  const scope = { block: '192.0.2.0/30' }
  const content = { name: 'web.shop.prod', note: '' }
  const calls: readonly (() => Promise<unknown>)[] = [
    () => new HttpIpam(client()).list('prod'),
    () => new HttpIpam(client()).take(content.name, [scope.block]),
    ...[NetBox, PhpIpam].flatMap(Backend => [
      () => new Backend(client(), clock).list('prod', scope),
      () => new Backend(client(), clock).find('192.0.2.1', scope),
      () => new Backend(client(), clock).allocate(content, scope),
    ]),
  ]
  const outcomes: string[] = []
  for (const call of calls) outcomes.push(await coded(async () => typeof (await call())))
  assertUnpolluted()
  return outcomes.join()
}

function lease(bytes: Uint8Array): string {
  const { holder, durationMs, acquireTime } = readLease({
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name: 'leader' },
    spec: jsonOf(bytes),
  })
  return [holder !== '', durationMs > 0, microsecondsOf(acquireTime) > 0].join()
}

function execCredential(bytes: Uint8Array): string {
  const login = loginOf(textOf(bytes))
  return typeof login === 'string' ? login : kindsOf(Object.keys(login))
}

/** Parses the input as a token response and as an error response of an identity provider. */
function oidcResponse(bytes: Uint8Array): string {
  const [url, body] = ['https://idp.test', jsonOf(bytes)]
  assert.throws(() => readResponse(url, 400, body), /returned 400/)
  const { id_token: token } = readResponse(url, 200, body)
  if (typeof token !== 'string') return 'no token'
  return Number.isNaN(expiryOf(token)) ? 'no expiry' : 'expires'
}

const words: readonly string[] = [
  '{"toString":0}',
  '"__proto__"',
  '"constructor"',
  'null',
  '{}',
  '[]',
  '"ADDED"',
  '"ERROR"',
  '410',
  '\n',
]

/** API server responses, webhook requests, IPAM responses, credentials and PEM files. */
export const kubernetesParsers: readonly Parser[] = [
  { name: 'kubernetes-watch', read: watch, words },
  { name: 'kubernetes-list', read: list, words },
  { name: 'admission-review', read: admission, words },
  { name: 'conversion-review', read: conversion, words },
  { name: 'kubernetes-lease', read: lease, words },
  { name: 'ipam-response', read: ipamResponse, words },
  { name: 'exec-credential', read: execCredential, words },
  { name: 'oidc-response', read: oidcResponse, words: [...words, '.', 'e30'] },
  {
    name: 'dhcp-lease-report',
    read: bytes =>
      kindsOf(readLeases('node-a', textOf(bytes)).map(({ leased }) => (leased ? 'leased' : 'none'))),
    words: [', ', '=', '=none ', '/', '+275760-09-13T00:00:00.000Z'],
  },
  {
    name: 'pem',
    read: bytes =>
      `${Math.min(readCertificates(textOf(bytes)).length, 2)} certificates, ${readKey(textOf(bytes))?.type ?? 'no'} key`,
  },
]
