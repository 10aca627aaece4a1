/**
 * The test server that runs in each pod. It responds with its hostname and the client's IP. On SIGTERM it shuts down
 * gracefully: it finishes requests in flight and closes idle connections. With `broken` it always returns 500, becomes
 * unready after a second, and then exits.
 */
import { createServer } from 'node:http'
import { hostname } from 'node:os'

const port = Number(process.argv[2] ?? 8080)
const isBroken = process.argv[3] === 'broken'
let isEnding = false
let isReady = true

const server = createServer((request, reply) => {
  if (isEnding) reply.setHeader('connection', 'close')
  if (request.url === '/ready') {
    reply.statusCode = isReady ? 200 : 503
    reply.end()
    return
  }
  if (isBroken) reply.statusCode = 500
  const delayMs = Number(/slow=(\d+)/.exec(request.url ?? '')?.[1] ?? 0)
  const text = JSON.stringify({ pod: hostname(), client: request.socket.remoteAddress })
  setTimeout(() => reply.end(`${text}\n`), delayMs)
})
server.keepAliveTimeout = 60_000
server.listen(port, '0.0.0.0')

if (isBroken) {
  setTimeout(() => {
    isReady = false
    isEnding = true
  }, 1_000)
  setTimeout(() => process.exit(1), 4_000)
}

process.on('SIGTERM', () => {
  isEnding = true
  server.close(() => process.exit(0))
  server.closeIdleConnections()
})
