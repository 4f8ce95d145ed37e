// node scripts/notices.mjs NODE_LICENCE FOLDER: writes the notices file of the image and the Debian package into
// FOLDER. Both contain the bundles, the installed dependencies, and the Node.js that has the licence NODE_LICENCE.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundledFiles, noticesFile, noticesOf } from './lib/notices.mjs'
import { productionDependencies } from './lib/production.mjs'

const [nodeLicence, folder] = process.argv.slice(2)
if (folder === undefined) throw new Error('usage: node scripts/notices.mjs NODE_LICENCE FOLDER')

const installed = productionDependencies().map(dependency => join(dependency.folder, 'package.json'))
writeFileSync(join(folder, noticesFile), noticesOf([...bundledFiles(), ...installed], nodeLicence))
