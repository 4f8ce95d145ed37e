import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'

const vip = '10.77.0.100'
/** Longer than any primary name. */
const altname = 'enx-with-a-long-name'

describeLab('interface names in the flags of carillon run', ['arping'], () => {
  let lab: SpeakerLab

  beforeAll(async () => {
    lab = await SpeakerLab.build('altname', { nodes: ['node-a'], manifests: '' })
    await lab.net.ipIn('node-a', 'link', 'property', 'add', 'dev', 'eth0', 'altname', altname)
  })

  afterEach(() => lab.stop('node-a'))
  afterAll(() => lab?.[Symbol.asyncDispose]())

  const status = async (): Promise<string> => (await lab.carillon('node-a', 'status')).stdout

  it('accepts an alternative name', async () => {
    await lab.start(['node-a'], ['--address', `${vip}%${altname}`, '--track-interface', altname])
    await eventually(
      'an ARP reply',
      () => lab.arping(vip),
      macs => macs.length === 1,
    )
    expect(await status()).not.toContain('missing')
  })

  it('reports a mistyped name without mentioning an advertisement', async () => {
    await lab.start(['node-a'], ['--address', `${vip}%eth9`])
    const text = await eventually('the fault', status, found =>
      found.includes('correct the interface name, or check'),
    )
    expect(text).toContain('interface eth9 is missing')
    expect(text).not.toMatch(/advertisement/i)
  })
})
