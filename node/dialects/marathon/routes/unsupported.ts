/** Marathon routes that Tutti does not support. Each error says what to use instead. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { json } from '../../../api/requests/reply.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { Failure } from '../../../diagnostics/errors.ts'

const METHODS = ['GET', 'POST', 'PUT', 'DELETE'] as const

const reject = (message: string, hint: string) => (): never => {
  throw new Failure('E_USAGE', { message, try: hint })
}

export const unsupportedRoutes = ({ operations }: DialectDeps): readonly Route[] => {
  const { access } = operations.workloads.list
  const callbacks = reject('event callbacks are not supported', 'read them as a stream: GET /v2/events')
  const artifacts = reject(
    'the artifact store is not supported',
    'put the file on a web server, and add its URL to fetch',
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
        reject('log levels cannot be set through this API', 'for output of apps, tutti logs NAME'),
      ),
    ),
    route('GET', '/help', access, reject('this API has no help pages', 'tutti help TOPIC')),
  ]
}
