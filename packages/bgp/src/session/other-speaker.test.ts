import type { Stream } from '@carillon/runtime'
import { describe, expect, it } from 'vitest'
import { routerOpen, SessionLab } from '../test-support/scripted-router.ts'
import { encodeMessage } from '../wire/index.ts'

const router = '10.0.0.254'

/** A session of another program on our host with the router. */
async function occupied(lab: SessionLab, from = '10.0.0.1'): Promise<Stream> {
  return lab.host.connect({ address: router, port: 179 }, { from: { address: from } })
}

describe('a router that has a session with another speaker on this host', () => {
  it('is yielded to that speaker, with the reason in the status', async () => {
    const lab = new SessionLab()
    const ends = await lab.friendly(router)
    const other = occupied(lab)
    await lab.settle()
    await lab.start({})
    await lab.settle(60_000)
    expect(lab.state()).not.toBe('Established')
    expect(ends).toHaveLength(1)
    expect((await other).destroyed).toBe(false)
    const [code, message] = lab.error()
    expect(code).toBe('SESSION_TAKEN')
    expect(message).toContain(`has the session with ${router} from 10.0.0.1`)
    await lab.close()
  })

  it('stays reserved while that speaker restarts, and is used if the speaker does not return', async () => {
    const lab = new SessionLab()
    const ends = await lab.friendly(router)
    const other = occupied(lab)
    await lab.settle()
    await lab.start({})
    await lab.settle(10_000)
    ;(await other).destroy()
    // The time for which routers keep routes by default.
    await lab.settle(120_000)
    expect(ends).toHaveLength(1)
    expect(lab.error()[1]).toContain('may be restarting')
    await lab.settle(20_000)
    expect(lab.state()).toBe('Established')
    await lab.close()
  })

  it('accepts our session from a different source address', async () => {
    const lab = new SessionLab()
    await lab.friendly(router)
    void occupied(lab, '10.0.0.2')
    await lab.settle()
    await lab.start({})
    expect(lab.state()).toBe('Established')
    void occupied(lab)
    await lab.settle()
    await lab.start({ sourceAddress: '10.0.0.3' })
    await lab.settle(10_000)
    expect(lab.state()).toBe('Established')
    await lab.close()
  })

  it('is yielded when that speaker connects second and is refused', async () => {
    const lab = new SessionLab()
    const ends = await lab.friendly(router)
    await lab.start({})
    expect(lab.state()).toBe('Established')
    // A port probe sends no OPEN and must not trigger a yield.
    const probe = occupied(lab)
    await lab.settle()
    ;(await probe).destroy()
    await lab.settle()
    expect(lab.state()).toBe('Established')
    const other = occupied(lab)
    await lab.settle()
    ;(await other).write(encodeMessage(routerOpen, { fourOctetAs: false, extendedMessage: false }))
    await lab.settle()
    ;(await other).destroy()
    await lab.settle()
    expect(lab.events).toEqual(['up tor', 'down tor SESSION_TAKEN'])
    const { length } = ends
    await lab.settle(120_000)
    expect(ends).toHaveLength(length)
    expect(lab.error()[1]).toContain('is trying to establish the session')
    await lab.close()
  })

  it('is not yielded because of leftover connections of a killed speaker', async () => {
    const lab = new SessionLab()
    await lab.friendly(router)
    const former = occupied(lab, '10.0.0.1')
    await lab.settle()
    ;(await former).write(encodeMessage(routerOpen, { fourOctetAs: false, extendedMessage: false }))
    // It is closing: the kernel does not count it as established.
    const { connections } = lab.host
    lab.host.connections = async (remote, options) => (options?.all ? connections.call(lab.host, remote) : [])
    await lab.start({})
    expect(lab.state()).toBe('Established')
    ;(await former).destroy()
    await lab.settle(10_000)
    expect(lab.events).toEqual(['up tor'])
    await lab.close()
  })

  it('is not yielded to our own attempt that the kernel completes just after its timeout', async () => {
    const lab = new SessionLab()
    await lab.friendly(router)
    const { connect } = lab.host
    lab.host.connect = async (to, options) => {
      lab.host.connect = connect
      const stream = await connect.call(lab.host, to, options)
      await new Promise<void>(resolve => lab.clock.after(1100, resolve))
      return stream
    }
    await lab.start({ connectTimeMs: 1000 })
    await lab.settle(3000)
    expect(lab.state()).toBe('Established')
    await lab.close()
  })

  it('is not yielded when one of our own connections closes', async () => {
    const lab = new SessionLab()
    const ends = await lab.friendly(router)
    await lab.start({})
    ends[0]?.stream.destroy()
    await lab.settle(10_000)
    expect(lab.events).toEqual(['up tor', 'down tor CONNECTION_LOST', 'up tor'])
    await lab.close()
  })

  it('is not yielded to one of our own sessions', async () => {
    const lab = new SessionLab()
    await lab.friendly(router)
    await lab.start({}, { name: 'again' })
    await lab.settle(10_000)
    expect([lab.state('tor'), lab.state('again')]).toEqual(['Established', 'Established'])
    await lab.close()
  })
})
