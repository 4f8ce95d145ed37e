#!/usr/bin/env node
import { openBundle } from '../dist/bundle.js'

// Loading the program takes a while. Until it handles these signals, they must not end the process or open the inspector.
for (const signal of ['SIGHUP', 'SIGUSR1', 'SIGUSR2']) process.on(signal, () => {})

const bundle = openBundle()
if (bundle) await bundle.runProgram(bundle.program)
else await import('../dist/main.js')
