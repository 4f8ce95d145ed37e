/** Error codes of this package, with their descriptions. */
export const codes = {
  BAD_KEY: 'an encryption key is not 16, 24 or 32 bytes long, or not in the keyring',
  BAD_LABEL: 'a gossip label is longer than 255 bytes',
  BAD_MEMBERLIST_CONFIG: "the file with a MetalLB cluster's gossip settings is not valid",
  KEY_FILE_UNREADABLE: 'the file with the encryption keys cannot be read',
  MEMBER_LEFT: '`join` was called after `leave`, which is final',
  MESSAGE_TOO_LARGE: 'a message or packet is larger than the protocol allows',
  NO_KEY: 'gossip has no key, although other hosts can reach it',
} as const
