/** Calls of Marathon that have no equal here. Each refusal says what to use instead. */

import type { DialectDeps } from '../../api/dialect.ts'
import { json } from '../../api/requests/reply.ts'
import { type Route, route } from '../../api/requests/route.ts'
import { Failure } from '../../diagnostics/errors.ts'

const METHODS = ['GET', 'POST', 'PUT', 'DELETE'] as const

const refusal = (message: string, hint: string) => (): never => {
  throw new Failure('E_USAGE', { message, try: hint })
}

export const missingRoutes = ({ operations }: DialectDeps): readonly Route[] => {
  const { access } = operations.workloads.list
  const callbacks = refusal('events are not sent to other servers', 'read them as a stream: GET /v2/events')
  const artifacts = refusal(
    'there is no store for artifacts',
    'put the file on a web server, and its address below fetch',
  )
  return [
    route('GET', '/v2/eventSubscriptions', access, () => json({ callbackUrls: [] })),
    route('POST', '/v2/eventSubscriptions', access, callbacks),
    route('DELETE', '/v2/eventSubscriptions', access, callbacks),
    ...METHODS.flatMap(method => [
      route(method, '/v2/artifacts', access, artifacts),
      route(method, '/v2/artifacts/*', access, artifacts),
    ]),
    ...(['GET', 'POST'] as const).map(method =>
      route(
        method,
        '/logging',
        access,
        refusal('the levels of the log are not set here', 'for output of apps, tutti logs NAME'),
      ),
    ),
    route('GET', '/help', access, refusal('there are no pages here', 'tutti help TOPIC')),
  ]
}
