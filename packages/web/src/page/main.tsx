import { render } from 'preact'
import { App } from './app.tsx'
import { connectEventStream } from './event-stream.ts'
import { HoldersCache } from './holders-cache.ts'
import { Store } from './store.ts'
import { applyTheme, storedTheme } from './theme.ts'

const store = new Store()
const holders = new HoldersCache(() => store.notify())
const root = document.getElementById('page')
if (root) {
  applyTheme(storedTheme())
  render(<App store={store} holders={holders} />, root)
  connectEventStream(store)
}
