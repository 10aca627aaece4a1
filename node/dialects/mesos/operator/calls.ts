/** `POST /api/v1`: finds what answers a call. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Answer } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { contentTypeOf, readMessage, requireCallBody, writeMessage } from '../messages/messages.ts'
import type { Action } from './action.ts'
import type { AskLeader } from './leader.ts'
import { questionsOf } from './questions.ts'
import { subscribe } from './subscription.ts'
import type { Viewer } from './view.ts'

/** Why this cluster has nothing to do for them. */
const REFUSED: Readonly<Record<string, { readonly why: string; readonly try: string }>> = {
  SET_LOGGING_LEVEL: {
    why: 'a node has its level from its start',
    try: 'tutti logs and tutti events show what happens',
  },
  GROW_VOLUME: { why: 'volumes have no size here', try: 'the volume as it is' },
  SHRINK_VOLUME: { why: 'volumes have no size here', try: 'the volume as it is' },
}

const DONE = { status: 200, headers: {}, body: '' } as const

export type Calls = (request: ApiRequest, body: Uint8Array) => Promise<Answer>

/** For the leader, which reads the body again. */
const withBody = (request: ApiRequest, body: Uint8Array): ApiRequest => ({
  ...request,
  async *bytes() {
    yield body
  },
})

export const callsOf = (
  deps: DialectDeps,
  viewer: Viewer,
  askLeader: AskLeader,
  actions: Readonly<Record<string, Action>>,
): Calls => {
  const questions = questionsOf(deps, viewer)
  return async (request, body) => {
    const call: JsonMap = readMessage('master.Call', body, request.headers['content-type'])
    const type = String(call.type ?? '')
    const { accept } = request.headers
    const action = actions[type]
    const again = withBody(request, body)
    if (action !== undefined) {
      const act = (): Promise<Answer> => action(request, requireCallBody(call)).then(() => DONE)
      // The leader keeps the history of frameworks.
      return type === 'TEARDOWN' ? askLeader(again, act) : act()
    }
    const headers = { 'content-type': contentTypeOf(accept) }
    if (type === 'SUBSCRIBE')
      return askLeader(again, async () => ({
        status: 200,
        headers,
        body: await subscribe(deps, viewer, request),
      }))
    const question = questions[type]
    if (question !== undefined)
      return askLeader(again, async () => ({
        status: 200,
        headers,
        body: writeMessage('master.Response', { type, ...(await question(request, call)) }, accept),
      }))
    const known = ['SUBSCRIBE', ...Object.keys(questions), ...Object.keys(actions)]
    throw invalid({
      message: type === '' ? 'the call has no known type' : `the call ${type} is not supported`,
      ...(REFUSED[type] ?? { why: `known are ${known.join(', ')}` }),
    })
  }
}
