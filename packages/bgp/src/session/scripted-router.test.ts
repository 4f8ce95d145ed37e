import { describe, expect, it } from 'vitest'
import { SessionLab } from '../test-support/scripted-router.ts'

describe('a session with a scripted router', () => {
  it('opens, is confirmed, and ends when the speaker is closed', async () => {
    const lab = new SessionLab()
    const ends = await lab.friendly('10.0.0.254')
    await lab.start({})
    expect(lab.state()).toBe('Established')
    await lab.close()
    expect(ends.map(end => end.received())).toEqual([['open', 'keepalive', 'end-of-rib ipv4', '6/2']])
    expect(ends[0]?.ended).toBe(true)
    expect(lab.events).toEqual(['up tor', 'down tor SESSION_STOPPED'])
  })
})
