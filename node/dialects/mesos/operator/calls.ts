/** Dispatches the calls of the operator API (`POST /api/v1`) to their handlers. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { withBody } from '../messages/body.ts'
import { contentTypeOf, readMessage, requireCallBody, writeMessage } from '../messages/messages.ts'
import type { Viewer } from '../views/cluster.ts'
import type { Action } from './handlers.ts'
import type { OnLeader } from './leader.ts'
import { createQueries } from './queries.ts'
import { subscribe } from './subscription.ts'

/** Unsupported calls, each with the reason and hint for its error. */
const UNSUPPORTED: Readonly<Record<string, { readonly why: string; readonly try: string }>> = {
  SET_LOGGING_LEVEL: {
    why: 'the log level of a node is set at startup',
    try: 'tutti logs and tutti events show what happens',
  },
  GROW_VOLUME: { why: 'volumes have no size here', try: 'the volume as it is' },
  SHRINK_VOLUME: { why: 'volumes have no size here', try: 'the volume as it is' },
}

const DONE = { status: 200, headers: {}, body: '' } as const

export type Calls = (request: ApiRequest, body: Uint8Array) => Promise<RouteResult>

export const createCalls = (
  deps: DialectDeps,
  viewer: Viewer,
  onLeader: OnLeader,
  actions: Readonly<Record<string, Action>>,
): Calls => {
  const queries = createQueries(deps, viewer)
  return async (request, body) => {
    const call: JsonMap = readMessage('master.Call', body, request.headers['content-type'])
    const type = String(call.type ?? '')
    const { accept } = request.headers
    const action = actions[type]
    const replayable = withBody(request, body)
    if (action !== undefined) {
      const act = (): Promise<RouteResult> => action(request, requireCallBody(call)).then(() => DONE)
      // TEARDOWN runs on the leader, which holds the history of completed frameworks.
      return type === 'TEARDOWN' ? onLeader(replayable, act) : act()
    }
    const headers = { 'content-type': contentTypeOf(accept) }
    if (type === 'SUBSCRIBE')
      return onLeader(replayable, async () => ({
        status: 200,
        headers,
        body: await subscribe(deps, viewer, request),
      }))
    const query = queries[type]
    if (query !== undefined)
      return onLeader(replayable, async () => ({
        status: 200,
        headers,
        body: writeMessage('master.Response', { type, ...(await query(request, call)) }, accept),
      }))
    const known = ['SUBSCRIBE', ...Object.keys(queries), ...Object.keys(actions)]
    throw invalid({
      message: type === '' ? 'the call has no known type' : `the call ${type} is not supported`,
      ...(UNSUPPORTED[type] ?? { why: `supported types are ${known.join(', ')}` }),
    })
  }
}
