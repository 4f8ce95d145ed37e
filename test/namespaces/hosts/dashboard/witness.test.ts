import { expect, it } from 'vitest'
import { LabBrowser } from '../../../support/lab/browser.ts'
import { describeLab } from '../../../support/lab/needs.ts'
import { bin, SpeakerLab } from '../../../support/lab/speaker-lab.ts'

describeLab('the dashboard of a pair of hosts with a witness', ['chromium'], () => {
  it('shows the witness as healthy', async () => {
    const nodes = ['node-a', 'node-b', 'node-c']
    await using lab = await SpeakerLab.build('pagewit', { nodes, manifests: '' })
    await lab.start(['node-a', 'node-b'], ['--address', '10.77.0.100'])
    const flags = ['--node', 'node-c', ...lab.gossipFlags, '--gossip-join', lab.address('node-a')]
    lab.launch('node-c', [process.execPath, bin, 'run', ...flags, ...lab.keyFlags])
    await using browser = await LabBrowser.start(lab.net.namespace('node-a'))
    const page = await browser.open('http://127.0.0.1:7472/#nodes')

    const row = page.getByRole('row', { name: 'node-c' })
    await row.getByText('MB').waitFor()
    await browser.screenshot(page, 'witness')
    await expect
      .poll(() => row.locator('.liveness, .checks, .remarks').allTextContents())
      .toEqual(['up', 'ok', ''])
    await expect.poll(() => page.locator('.attention').textContent()).not.toContain('node-c')
  })
})
