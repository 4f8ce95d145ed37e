import { contentSecurityPolicy, pageFile, pageFileNames } from '@carillon/web'
import type { FastifyInstance } from 'fastify'

/** Serves the dashboard at `/`, and its assets. */
export function serveDashboard(app: FastifyInstance): void {
  for (const name of pageFileNames) {
    // The file is read now, because an upgrade may replace or remove it, and the page must match the feed of this process.
    const file = pageFile(name)
    // A missing file fails the requests for it, and must not end the process as an unhandled rejection.
    file.catch(() => {})

    app.get(name === 'index.html' ? '/' : `/${name}`, async (_request, reply) => {
      const { type, body } = await file
      return reply
        .type(type)
        .header('content-security-policy', contentSecurityPolicy)
        .header('referrer-policy', 'no-referrer')
        .header('cross-origin-resource-policy', 'same-origin')
        .send(Buffer.from(body))
    })
  }
}
