// Network thread of the warm-up run. Writes its code cache on request.
import { loadBundle, writeCodeCaches } from '../../dist/bundle.js'

const scripts = new Map()
loadBundle('thread', { scripts })
const channel = new BroadcastChannel('rehearsal')
/** @param {MessageEvent} event */
channel.onmessage = ({ data }) => {
  if (data !== 'over') return
  writeCodeCaches(scripts)
  channel.postMessage('written')
}
