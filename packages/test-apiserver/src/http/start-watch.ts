import type { Machinery } from '../registry/machinery.ts'
import type { Sink } from '../watch/watch-options.ts'
import { Watcher } from '../watch/watcher.ts'
import type { Accepted } from './accept.ts'
import { flag, integerParam, listOptions } from './query.ts'
import type { ResourceRequest } from './resource-request.ts'

/** Starts a watch; `watching` is called with it and returns a callback for its end. @throws Refusal */
export function startWatch(
  machinery: Machinery,
  { call, query, response }: ResourceRequest,
  { as }: Accepted,
  watching: (watcher: Watcher) => () => void,
): void {
  const { labelSelector, fieldSelector, resourceVersion, resourceVersionMatch } = listOptions(query)
  let corked = false
  const uncork = (): void => {
    if (corked) response.uncork()
    corked = false
  }
  const sink: Sink = {
    write: line => {
      // Events of one turn of the event loop are sent together.
      if (!corked) {
        corked = true
        response.cork()
        setImmediate(uncork)
      }
      response.write(line)
    },
    end: () => {
      // Node.js 22 loses corked data when the response ends.
      uncork()
      response.end()
    },
    destroy: () => {
      response.destroy()
    },
    get waiting() {
      return response.writableLength
    },
  }
  const watcher = new Watcher(
    machinery,
    call,
    {
      labelSelector,
      fieldSelector,
      resourceVersion,
      resourceVersionMatch,
      bookmarks: flag(query, 'allowWatchBookmarks') === true,
      initialEvents: flag(query, 'sendInitialEvents'),
      timeoutSeconds: integerParam(query, 'timeoutSeconds'),
      as,
    },
    sink,
  )
  response.writeHead(200, { 'content-type': 'application/json', 'transfer-encoding': 'chunked' })
  response.flushHeaders()
  response.on('close', () => watcher.drop())
  const ended = watching(watcher)
  watcher.start(ended)
}
