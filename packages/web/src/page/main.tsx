import { render } from 'preact'
import { App } from './app.tsx'
import { connectEventStream } from './event-stream.ts'
import { FailoverOrderCache } from './failover-order-cache.ts'
import { Store } from './store.ts'
import { applyTheme, storedTheme } from './theme.ts'

const store = new Store()
const failoverOrders = new FailoverOrderCache(() => store.notify())
const root = document.getElementById('page')
if (root) {
  applyTheme(storedTheme())
  render(<App store={store} failoverOrders={failoverOrders} />, root)
  connectEventStream(store)
}
