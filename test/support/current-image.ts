import { readFileSync } from 'node:fs'

const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'))

/** The image that this checkout builds. The Pods of the tests also use it, for its Node.js. */
export const currentImage: string = `carillon:${version}`
