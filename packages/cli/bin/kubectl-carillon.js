#!/usr/bin/env node
// Loading the plugin takes a while. Until it handles these signals, they must not end the process or open the inspector.
for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => {})

await import('../dist/kubectl/main.js')
