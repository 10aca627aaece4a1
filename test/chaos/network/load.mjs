/**
 * A load generator for the client machine: `load.mjs URL FRESH KEPT`. Sends FRESH requests per second on new
 * connections and KEPT on keep-alive connections, until stdin closes. Prints the failures, their reasons, and the pods
 * that returned errors. Like a browser, it retries a request once if the server had closed the keep-alive connection.
 */
import { Agent, get } from 'node:http'

const TIMEOUT_MS = 5_000
const KEPT_CONNECTIONS = 4
const [, , url, fresh, kept] = process.argv
const counts = { fresh: 0, kept: 0, failed: 0, again: 0, slowestMs: 0, reasons: {}, failedBy: {} }
const pods = new Set()

const fetchPath = (agent, path) =>
  new Promise((resolve, reject) => {
    const request = get(`${url}${path}`, { agent, timeout: TIMEOUT_MS }, reply => {
      let text = ''
      reply.on('data', chunk => {
        text += chunk
      })
      reply.on('end', () => resolve({ status: reply.statusCode, text }))
      reply.on('error', reject)
    })
    request.on('timeout', () => request.destroy(new Error('timeout')))
    // `reusedSocket` is not reliable here: it is unset if the request was queued for a keep-alive connection.
    let wasKept = false
    request.on('socket', socket => {
      wasKept = socket.bytesRead > 0
    })
    request.on('error', error => reject(Object.assign(error, { wasKept })))
  })

const count = async (agent, path) => {
  const startedMs = performance.now()
  try {
    const { status, text } = await fetchPath(agent, path).catch(error => {
      if (!error.wasKept) throw error
      counts.again++
      return fetchPath(agent, path)
    })
    const { pod } = JSON.parse(text)
    pods.add(pod)
    if (status === 200) return
    counts.failedBy[pod] = (counts.failedBy[pod] ?? 0) + 1
    throw new Error(`status ${status}`)
  } catch (error) {
    counts.failed++
    const reason = error.code ?? error.message
    counts.reasons[reason] = (counts.reasons[reason] ?? 0) + 1
  }
  counts.slowestMs = Math.max(counts.slowestMs, Math.round(performance.now() - startedMs))
}

const inFlight = new Set()
const start = pending => {
  inFlight.add(pending)
  void pending.finally(() => inFlight.delete(pending))
}
/** Open-loop load: sends at a fixed rate, however long the responses take. */
const every = (perSecond, send) => {
  let sent = 0
  const beganMs = performance.now()
  return setInterval(() => {
    const due = ((performance.now() - beganMs) / 1_000) * perSecond
    for (; sent < due; sent++) start(send(sent))
  }, 5)
}

const agents = Array.from({ length: KEPT_CONNECTIONS }, () => new Agent({ keepAlive: true, maxSockets: 1 }))
const timers = [
  every(Number(fresh), index => {
    counts.fresh++
    return count(false, index % 4 === 0 ? '/?slow=100' : '/')
  }),
  every(Number(kept), index => {
    counts.kept++
    return count(agents[index % agents.length], '/')
  }),
]

process.stdin.resume()
process.stdin.on('end', async () => {
  for (const timer of timers) clearInterval(timer)
  await Promise.all(inFlight)
  for (const agent of agents) agent.destroy()
  console.log(JSON.stringify({ ...counts, pods: [...pods].sort() }))
})
