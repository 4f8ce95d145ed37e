import { CarillonError } from '@carillon/runtime'

/**
 * The error for an invalid value. Its details let a configuration file report the reason at the value's line.
 *
 * @param setting a flag, or the path of a field
 */
export const settingError = (setting: string, value: string, reason: string): CarillonError =>
  new CarillonError('USAGE', `${setting} ${value}: ${reason}`, { flag: setting, value, reason })

/** As `settingError`, with a message that is complete by itself. */
export const conflictError = (setting: string, reason: string): CarillonError =>
  new CarillonError('USAGE', reason, { flag: setting, reason })

export const isFlag = (setting: string): boolean => setting.startsWith('--')
