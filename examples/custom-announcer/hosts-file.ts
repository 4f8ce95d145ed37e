import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { AnnouncerDefinition } from 'carillon'

/** The `data` of each entry. */
export interface Names {
  readonly hostnames: readonly string[]
}

/**
 * Makes host names resolve to their addresses: one file for each address, in the format of /etc/hosts.
 *
 * @param folder the DNS server must read it, as dnsmasq does with `--hostsdir`
 */
export function hostsFile(folder: string): AnnouncerDefinition<Names> {
  const fileOf = (address: string): string => join(folder, `${address}.hosts`)
  return {
    name: 'hosts',
    async claim(address, { node, key, data, signal }) {
      // A line break in a name would add a record.
      const invalid = data.hostnames.find(name => !/^[\w.-]+$/.test(name))
      if (invalid !== undefined) throw new Error(`${key}: ${JSON.stringify(invalid)} is not a host name`)
      // Write and rename, so that readers never see a partial file. dnsmasq ignores dotfiles.
      const draft = join(folder, `.${node}-${address}`)
      await mkdir(folder, { recursive: true })
      await writeFile(draft, `# ${node}\n${address} ${data.hostnames.join(' ')}\n`, { signal })
      await rename(draft, fileOf(address))
    },
    async release(address, { node, signal }) {
      const text = await readFile(fileOf(address), { encoding: 'utf8', signal }).catch(error => {
        if (error.code !== 'ENOENT') throw error
      })
      // The next owner may have claimed the address already.
      if (text?.startsWith(`# ${node}\n`)) await rm(fileOf(address), { force: true })
    },
  }
}
