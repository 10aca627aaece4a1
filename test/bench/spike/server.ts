/** A server that handles five requests per second, sequentially, and returns 503 when its queue is full. */
import { createServer } from 'node:http'

const WORK_MS = 200
const WAITING_MAX = 20

let waiting = 0
let freeAtMs = 0

createServer((request, response) => {
  if (request.url === '/health') return void response.end()
  if (waiting >= WAITING_MAX) return void response.writeHead(503).end()
  waiting++
  freeAtMs = Math.max(freeAtMs, performance.now()) + WORK_MS
  setTimeout(() => {
    waiting--
    response.end('done')
  }, freeAtMs - performance.now())
}).listen(Number(process.env.PORT), process.env.HOST)
