/** NFT_MSG_GETGEN over NETLINK_NETFILTER. The first attribute of the response is NFTA_GEN_ID. */
const program = `
import socket, struct
netlink = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 12)
netlink.send(struct.pack('IHHII4x', 20, 0xa10, 1, 1, 0))
print(struct.unpack_from('>I', netlink.recv(4096), 24)[0])
`

/** A command that prints the generation of the nftables ruleset, which each transaction increases by one. */
export const printGeneration = ['python3', '-IS', '-c', program] as const
