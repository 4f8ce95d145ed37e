import { rmSync, writeFileSync } from 'node:fs'
import { env } from 'node:process'
import { it, onTestFinished } from 'vitest'
import { DsrLab } from '../../support/lab/dsr-lab.ts'
import { expectKernelFault, waitForNoFault } from '../../support/lab/kernel-faults.ts'
import { describeLab } from '../../support/lab/needs.ts'

const blacklist = '/run/modprobe.d/test.conf'

describeLab('a kernel without the VXLAN module', ['nft', 'conntrack'], () => {
  it('serves DSR Services by DNAT, and reports the cause until the module is there', async context => {
    context.skip(
      env.CARILLON_GUEST !== '1',
      'withholds a kernel module, so it runs only in the guest of the part "kernels"',
    )
    writeFileSync(blacklist, 'install vxlan false\n')
    onTestFinished(() => rmSync(blacklist, { force: true }))
    await using lab = await DsrLab.build('no-vxlan', 2)
    await lab.writePods(['2.1'])
    await lab.served('direct', ['2.1'], false)
    await expectKernelFault(
      lab.speakers,
      'n01',
      /\(DSR\): .*create the VXLAN device carillon1: .*Unknown device type/,
    )

    rmSync(blacklist)
    await lab.served('direct', ['2.1'], true)
    await waitForNoFault(lab.speakers, 'n01')
  })
})
