import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeImages } from './image.ts'
import type { KubeadmHosts } from './kubeadm.ts'

/** The ServiceLB image of K3s 1.35.1. */
const name = 'docker.io/rancher/klipper-lb:v0.4.14'

/**
 * Forwards connections from a port of the Pod to the Service, which is all that ServiceLB needs. Source
 * ranges are not enforced.
 */
const entrypoint = `set -e
protocol=$(echo "$DEST_PROTO" | tr A-Z a-z)
table="inet $protocol-$SRC_PORT"
nft "add table $table; delete table $table; add table $table
  add chain $table in { type nat hook prerouting priority dstnat; }
  add chain $table out { type nat hook postrouting priority srcnat; }
  add rule $table out masquerade"
for address in $(echo "$DEST_IPS" | tr , ' '); do
  case $address in
    *:*) to="ip6 to [$address]" family=ipv6 ;;
    *) to="ip to $address" family=ipv4 ;;
  esac
  nft "add rule $table in meta nfproto $family $protocol dport $SRC_PORT dnat $to:$DEST_PORT"
done
trap exit TERM
sleep infinity &
wait`

/** Imports a stand-in for the klipper-lb image on all hosts. */
export async function importKlipperImage(hosts: KubeadmHosts): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'carillon-klipper-'))
  try {
    const root = join(folder, 'root')
    mkdirSync(root)
    const archive = await writeImages(root, [name], { Entrypoint: ['/bin/sh', '-c', entrypoint] })
    for (const host of hosts.names) await hosts.importImages(host, archive)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
