import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { Lab } from '../../support/lab/lab.ts'
import { describeLab } from '../../support/lab/needs.ts'

const program = fileURLToPath(new URL('../../support/programs/fence.mjs', import.meta.url))

for (const address of ['10.88.0.100', 'fd88::100'])
  describeLab(`the leased address ${address}`, ['nft'], () => {
    it.concurrent.each([
      ['passes traffic only until the earlier of its two deadlines', 'deadlines'],
      ['ends with the abort of its term, and leaves no rule in the way of a later holder', 'abort'],
      ['resets its connections when the term ends', 'resets'],
      ['is refused if another program has it on lo', 'foreignAddress'],
      ['is refused if its table cannot be created', 'foreignTable'],
    ])('%s', async (_, check) => {
      await using lab = new Lab(check)
      await lab.addHost('a', ['10.88.0.1/24', 'fd88::1/64'])
      const { code, stderr } = await lab.net.exec('a', process.execPath, [program, check, address])
      expect(code, stderr).toBe(0)
    })
  })
