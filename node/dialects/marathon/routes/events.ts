/**
 * `/v2/events`: Marathon's event stream, as server-sent events. A client that reconnects resumes from its
 * `Last-Event-ID`.
 */
import type { RowChange, Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest, Caller } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { openDeployment } from '../deployments/view.ts'
import { type MarathonEvent, marathonEvents } from '../views/events.ts'

const isVisible = (change: RowChange, caller: Caller): boolean => {
  if (change.table === 'pod') return isOwn((change.after ?? change.before)!.workload, caller)
  if (change.table === 'workload') return isOwn((change.after ?? change.before)!.spec.name, caller)
  if (change.table !== 'object') return false
  return openDeployment((change.after ?? change.before)!)?.names.every(name => isOwn(name, caller)) === true
}

export const eventRoutes = ({ gateway, clock, operations }: DialectDeps): readonly Route[] => {
  async function* read({ caller, signal, parameters, headers }: ApiRequest): AsyncGenerator<string> {
    const types = new Set(parameters.event_type)
    const removed = new Map<string, Workload>()
    const last = Number(headers['last-event-id'])
    const fromIndex = Number.isInteger(last) && last > 0 ? last + 1 : gateway.state().index + 1
    const formatEvent = (event: MarathonEvent, atMs: number, index: number): string => {
      if (types.size > 0 && !types.has(event.eventType)) return ''
      const data = JSON.stringify({ ...event, timestamp: new Date(atMs).toISOString() })
      return `event: ${event.eventType}\nid: ${index}\ndata: ${data}\n\n`
    }
    const attached = { eventType: 'event_stream_attached', remoteAddress: caller.from ?? '' }
    // Always send something, because the response headers are flushed with the first chunk.
    yield formatEvent(attached, clock.wallMs(), fromIndex - 1) || ':\n\n'
    for await (const entry of gateway.entries({ fromIndex, follow: true, signal })) {
      // The requested index is too old, or the client is too slow. Close the stream, so that the client reconnects and
      // lists the tasks again.
      if ('type' in entry) return
      const state = gateway.state()
      const texts = entry.changes
        .filter(change => isVisible(change, caller))
        .flatMap(change => marathonEvents(state, change, removed))
        .map(event => formatEvent(event, entry.command.atMs, entry.index))
      const text = texts.join('')
      if (text !== '') yield text
    }
  }
  return [
    route('GET', '/v2/events', operations.workloads.list.access, request => {
      if (!(request.headers.accept ?? '').includes('text/event-stream'))
        return json({ message: 'Accept must be text/event-stream' }, 405)
      return {
        status: 200,
        headers: { 'content-type': 'text/event-stream; charset=utf-8', 'cache-control': 'no-cache' },
        body: read(request),
      }
    }),
  ]
}
