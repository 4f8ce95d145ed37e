import { describe, expect, it } from 'vitest'
import { routerOpen, SessionLab } from '../test-support/scripted-router.ts'
import { notification } from '../wire/index.ts'

/** An established session, whose first connection has `stuck.retransmissions`. */
async function established() {
  const lab = new SessionLab()
  const stuck = { retransmissions: 0 }
  const ends = await lab.router('10.0.0.254')
  const connect = lab.host.connect.bind(lab.host)
  lab.host.connect = async (...args) => {
    const isFirst = ends.length === 0
    return Object.assign(await connect(...args), {
      retransmissions: () => (isFirst ? stuck.retransmissions : 0),
    })
  }

  await lab.start({})
  lab.speaker.setRoutes('tor', [{ prefix: '192.168.1.1/32' }])
  ends[0]?.send(routerOpen, { type: 'keepalive' })
  await lab.settle(6000)
  expect([lab.state(), ends.length]).toEqual(['Established', 1])
  return { lab, ends, stuck }
}

describe('a connection without acknowledgements', () => {
  it('is replaced if the router completes a second connection', async () => {
    const { lab, ends, stuck } = await established()
    stuck.retransmissions = 3
    await lab.settle(3000)
    ends[1]?.send(routerOpen, { type: 'keepalive' })
    await lab.settle()

    expect(lab.events).toEqual(['up tor', 'down tor PEER_RESTARTED', 'up tor'])
    expect(ends[1]?.received()).toContain('+192.168.1.1/32')
    await lab.close()
  })

  it('stays if the router refuses the second connection, and the redials end with its recovery', async () => {
    const { lab, ends, stuck } = await established()
    stuck.retransmissions = 3
    await lab.settle(3000)
    ends[1]?.send(routerOpen, notification('cease', 'collisionResolution'))
    await lab.settle()
    stuck.retransmissions = 0
    await lab.settle(1000)
    ends[2]?.send(routerOpen, notification('cease', 'collisionResolution'))
    await lab.settle(20_000)

    expect([lab.events, lab.error(), ends.length]).toEqual([['up tor'], [undefined, undefined], 3])
    await lab.close()
  })
})
