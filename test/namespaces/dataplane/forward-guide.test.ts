import { expect, it } from 'vitest'
import { snippets } from '../../repository/docs/support/snippets.ts'
import { describeLab } from '../../support/lab/needs.ts'
import { SpeakerLab } from '../../support/lab/speaker-lab.ts'
import { serveWeb } from '../../support/lab/web.ts'

describeLab('the EndpointSlice of the hosts guide', ['curl', 'nft'], () => {
  it('balances the VIP over both servers', async () => {
    const [, service] =
      /<<'END'\n(.*?)END/s.exec(snippets('docs/hosts/manifests.md', 'Manifests').join('')) ?? []
    const [slice] = snippets('docs/hosts/manifests.md', 'Accepting traffic', 'yaml')
    const manifests = `${service}---\n${slice}`.replaceAll('192.168.1.', '10.77.0.')
    const nodes = ['node-a', 'node-b']
    await using lab = await SpeakerLab.build('forward-guide', { nodes, manifests })
    for (const node of nodes) {
      await serveWeb(lab.net, node, 8080)
      await lab.net.sysctl(node, { 'net.ipv4.ip_forward': 1 })
    }
    await lab.start(nodes, ['--accept', 'forward'])
    const server = async () => (await lab.client('curl', '-sm', '2', 'http://10.77.0.240/')).stdout.trim()
    for (const node of nodes) await expect.poll(server).toBe(node)
  })
})
