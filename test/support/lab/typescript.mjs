// Lets a plain Node process or worker run our TypeScript sources without a build, on Node 20 too:
// node --import ./typescript.mjs --conditions=@carillon/source program.ts
import module from 'node:module'
import { load } from './typescript-loader.mjs'

// Node 26 deprecates `register`, and Node 20 lacks `registerHooks`.
if ('registerHooks' in module && typeof module.registerHooks === 'function') module.registerHooks({ load })
else module.register('./typescript-loader.mjs', import.meta.url)
