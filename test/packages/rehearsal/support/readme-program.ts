import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../../support/eventually.ts'
import { Lab } from '../../../support/lab/lab.ts'
import { shell } from './clone.ts'

/**
 * Follows the example in a published README, in an empty folder: installs Carillon, runs the program on two hosts,
 * and cuts off the first. Resolves to the installed version.
 */
export async function followReadme(readme: string, npm: NodeJS.ProcessEnv): Promise<string> {
  const [, install, program = ''] =
    /## In your program.*?```sh\n(.*?)```.*?```ts\n(.*?)```/s.exec(readme) ?? []
  await using lab = new Lab('named')
  await shell(`npm init --yes\n${install}`, lab.folder, npm)
  writeFileSync(join(lab.folder, 'vip.mjs'), program)

  await lab.addHost('client', ['10.0.0.1/24'])
  const start = async (name: string, address: string): Promise<void> => {
    await lab.addHost(name, [address])
    await lab.net.ipIn(name, 'route', 'add', 'default', 'via', '10.0.0.1')
    lab.launch(name, ['unshare', '--uts', 'sh', '-ec', `hostname ${name}; exec node vip.mjs`], {
      cwd: lab.folder,
    })
  }
  const expectOwner = async (name: string): Promise<void> => {
    await eventually(
      `the line of ${name}`,
      () => lab.log(name),
      log => log.includes('this node owns 10.0.0.100\n'),
    )
    await eventually(
      `an answer from ${name}`,
      () => lab.net.exec('client', 'curl', ['--silent', '--max-time', '1', 'http://10.0.0.100:8080']),
      ({ stdout }) => stdout === 'hello\n',
    )
  }

  await start('node-a', '10.0.0.2/24')
  await expectOwner('node-a')
  await start('node-b', '10.0.0.3/24')
  await lab.disconnect('node-a')
  await expectOwner('node-b')
  return JSON.parse(readFileSync(join(lab.folder, 'node_modules/carillon/package.json'), 'utf8')).version
}
