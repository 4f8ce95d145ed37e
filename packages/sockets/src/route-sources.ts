import { BroadcastChannel } from 'node:worker_threads'

/** The main thread adds the routes, while gossip has its sockets in the network thread. */
const channelName = 'carillon:route-sources'

/** Notifies all threads of this process which VIPs are the source addresses of routes. Call it after each change of the routes. */
export function publishRouteSources(vips: ReadonlySet<string>): void {
  const channel = new BroadcastChannel(channelName)
  channel.postMessage(vips)
  channel.close()
}

/** Calls `changed` for each later `publishRouteSources`. Does not keep the thread alive. */
export function watchRouteSources(changed: (vips: ReadonlySet<string>) => void): Disposable {
  const channel = new BroadcastChannel(channelName)
  channel.onmessage = event => changed((event as { readonly data: ReadonlySet<string> }).data)
  channel.unref()
  return { [Symbol.dispose]: () => channel.close() }
}
