import { truncate } from '@carillon/runtime/unstable'

/** Version of the diagnostic messages that speakers exchange for the status and the dashboard. */
export const messageVersion = 1

/** Maximum length of a string in such a message. */
const maxText = 300

/** Truncates a string to the length that `isText` accepts; otherwise the receiver drops the whole message. */
export const truncateText = (text: string): string => truncate(text, maxText)

export const isText = (value: unknown): value is string =>
  typeof value === 'string' && value.length <= maxText
