/** `/v2/events`: what happens, as server-sent events. A client that comes back goes on where it was. */
import type { RowChange, Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest, Caller } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { openDeployment } from '../deployments/view.ts'
import { type MarathonEvent, marathonEvents } from './view.ts'

const isSeen = (change: RowChange, caller: Caller): boolean => {
  if (change.table === 'pod') return isOwn((change.after ?? change.before)!.workload, caller)
  if (change.table === 'workload') return isOwn((change.after ?? change.before)!.spec.name, caller)
  if (change.table !== 'object') return false
  return openDeployment((change.after ?? change.before)!)?.names.every(name => isOwn(name, caller)) === true
}

export const eventRoutes = ({ gateway, clock, operations }: DialectDeps): readonly Route[] => {
  async function* read({ caller, signal, parameters, headers }: ApiRequest): AsyncGenerator<string> {
    const wanted = new Set(parameters.event_type)
    const removed = new Map<string, Workload>()
    const last = Number(headers['last-event-id'])
    const fromIndex = Number.isInteger(last) && last > 0 ? last + 1 : gateway.state().index + 1
    const textOf = (event: MarathonEvent, atMs: number, index: number): string => {
      if (wanted.size > 0 && !wanted.has(event.eventType)) return ''
      const data = JSON.stringify({ ...event, timestamp: new Date(atMs).toISOString() })
      return `event: ${event.eventType}\nid: ${index}\ndata: ${data}\n\n`
    }
    const attached = { eventType: 'event_stream_attached', remoteAddress: caller.from ?? '' }
    // The head of the reply leaves with the first text.
    yield textOf(attached, clock.wallMs(), fromIndex - 1) || ':\n\n'
    for await (const entry of gateway.entries({ fromIndex, follow: true, signal })) {
      // Too old or too slow: the client connects again, and asks for the tasks.
      if ('type' in entry) return
      const state = gateway.state()
      const texts = entry.changes
        .filter(change => isSeen(change, caller))
        .flatMap(change => marathonEvents(state, change, removed))
        .map(event => textOf(event, entry.command.atMs, entry.index))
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
