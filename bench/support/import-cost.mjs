// `import-cost.mjs URL`: prints the CPU time and the resident memory that importing the module costs.
const [cpu, rss] = [process.cpuUsage(), process.memoryUsage.rss()]
await import(process.argv[2])
const { user, system } = process.cpuUsage(cpu)
console.log(JSON.stringify({ ms: (user + system) / 1000, mb: (process.memoryUsage.rss() - rss) / 1e6 }))
