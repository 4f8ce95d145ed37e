import { afterAll, beforeAll, expect, test } from 'vitest'
import { RouterLab } from '../../../support/peers/routers/router-lab.ts'
import { describeBfd } from './support/needs.ts'
import { now, OurBfd } from './support/our-bfd.ts'

const profile = { transmitIntervalMs: 200, receiveIntervalMs: 200 }
/** For sessions that must stay up: a detection time of 6 s tolerates stalls of the test machine. */
const steady = { ...profile, detectMultiplier: 30 }

// Two isolated segments use the same pair of addresses.
const ourAddress = '10.99.0.1'
const peer = '10.99.0.2'

describeBfd('BFD on two interfaces', () => {
  let lab: RouterLab
  let ours: OurBfd
  let left: OurBfd
  let right: OurBfd

  beforeAll(async () => {
    lab = await RouterLab.build('bfd-device', ['ours', 'left'])
    const { net } = lab
    await net.bridge('other')
    await net.host('right')
    await net.join('other', 'right', [`${peer}/24`])
    await net.join('other', 'ours', [`${ourAddress}/24`], 'eth1')
    await net.ipIn('ours', 'addr', 'add', `${ourAddress}/24`, 'dev', 'eth0')
    await net.ipIn('left', 'addr', 'add', `${peer}/24`, 'dev', 'eth0')
    await net.sysctl('ours', {
      'net.ipv4.conf.all.rp_filter': 0,
      'net.ipv4.conf.eth0.rp_filter': 0,
      'net.ipv4.conf.eth1.rp_filter': 0,
    })
    ours = await OurBfd.start(net, 'ours')
    left = await OurBfd.start(net, 'left')
    right = await OurBfd.start(net, 'right')
  })

  afterAll(async () => {
    for (const bfd of [ours, left, right]) await bfd?.[Symbol.asyncDispose]()
    await lab?.[Symbol.asyncDispose]()
  })

  test('runs a separate session with the same peer address on each interface', async () => {
    await left.open({ peer: ourAddress, local: peer, profile }, 'ours')
    await right.open({ peer: ourAddress, local: peer, profile: steady }, 'ours')
    await ours.open({ peer, device: 'eth0', profile }, 'left')
    await ours.open({ peer, device: 'eth1', profile: steady }, 'right')
    const [leftStatus, rightStatus] = [
      await ours.waitForStatus('left', { state: 'up' }),
      await ours.waitForStatus('right', { state: 'up' }),
    ]
    expect(leftStatus.remote?.discriminator).toBe((await left.status('ours')).discriminator)
    expect(rightStatus.remote?.discriminator).toBe((await right.status('ours')).discriminator)
  })

  test('takes down only the session on the disconnected segment', async () => {
    const cut = now()
    await lab.disconnect('left')
    expect((await ours.next('left', cut)).cause).toBe('silence')
    expect(ours.history('right')).toEqual(['up'])
    await lab.reconnect('left')
    await ours.waitForStatus('left', { state: 'up' })
  })

  test('re-establishes the session after its interface is deleted and recreated', async () => {
    const { net } = lab
    await net.ipIn('ours', 'link', 'del', 'eth1')
    await ours.waitForStatus('right', { state: 'down' })
    await net.join('other', 'ours', [`${ourAddress}/24`], 'eth1')
    await net.sysctl('ours', { 'net.ipv4.conf.eth1.rp_filter': 0 })
    await ours.waitForStatus('right', { state: 'up' })
  })
})
