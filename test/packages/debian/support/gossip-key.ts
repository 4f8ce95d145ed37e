export const keyFile = '/etc/carillon/gossip.key'

/** A command that installs the same gossip key on every host. It needs the package's group. */
export const installKey = `echo ${'k'.repeat(44)} | install -m 640 -g carillon /dev/stdin ${keyFile}`
