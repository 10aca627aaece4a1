/** SUBSCRIBE and UPDATE_FRAMEWORK: the calls that register a framework and set its roles and offer constraints. */
import { createHash } from 'node:crypto'
import { isSame } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { checkFields, fieldTable } from '../../../api/manifests/fields.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { readForWrite } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { warningHeader } from '../../../api/requests/warnings.ts'
import { Failure, invalid } from '../../../diagnostics/errors.ts'
import { forwardMessages } from '../executor/scheduler-calls.ts'
import { contentTypeOf, recordOf, requireCallBody, writeMessage } from '../messages/messages.ts'
import { idOf } from '../model/executors.ts'
import { checkId, FRAMEWORK_KIND, frameworkKey, REMOVED, rolesOf, rowOf } from '../model/frameworks.ts'
import type { Viewer } from '../views/cluster.ts'
import { masterInfo, ownRow } from '../views/master.ts'
import { parseOfferConstraints } from './constraints.ts'
import { STREAM_ID } from './leader.ts'
import { HEARTBEAT_MS } from './session.ts'
import type { Connected, Sessions, Settings } from './sessions.ts'

const FRAMEWORK_FIELDS = fieldTable({
  framework_info: 'stored',
  'framework_info.offer_filters': { warned: 'offers have no minimum size; decline those that are too small' },
})

/** As in Mesos, a role has no whitespace or control characters. */
const ROLE = /^[^\s\p{Cc}]{1,255}$/u
const ASSIGNED_ID = /^mesos-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
/** The fields that UPDATE_FRAMEWORK may not change, with their defaults. */
const IMMUTABLE_FIELDS = { principal: '', user: '', checkpoint: false } as const

/** Derives the framework id from the request id, so that a retry on another leader registers the same framework. */
const assignId = ({ caller, requestId }: ApiRequest): string => {
  const hash = createHash('sha256').update(`${caller.name} ${requestId}`).digest('hex')
  return `mesos-${hash.slice(0, 32).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}`
}

/** Parses a `Subscribe` or `UpdateFramework` message. Throws E_INVALID. */
const parseSettings = (body: JsonMap, id: string): Settings & { readonly warnings: readonly string[] } => {
  const info = { ...mapOf(body.framework_info), id: { value: id } }
  const roles = rolesOf(info)
  const wrong = roles.find(role => !ROLE.test(role))
  if (wrong !== undefined)
    throw invalid(
      `the role ${JSON.stringify(wrong.slice(0, 100))} must have 1 to 255 characters and no whitespace`,
    )
  return {
    info,
    suppressed: Array.isArray(body.suppressed_roles) ? body.suppressed_roles.map(String) : [],
    admits: parseOfferConstraints(mapOf(body.offer_constraints), roles),
    warnings: checkFields(FRAMEWORK_FIELDS, { framework_info: info }).warnings,
  }
}

/** Wraps one record in a stream, because clients expect a chunked response. */
async function* streamOf(record: Uint8Array): AsyncGenerator<Uint8Array> {
  yield record
}

export const createSubscriber = (deps: DialectDeps, sessions: Sessions, viewer: Viewer) => {
  const { offers: book, operations, randomId } = deps

  /**
   * Whether the framework was removed: it has no stored object, but its id has the form that Tutti assigns or is in the
   * history.
   */
  const wasRemoved = async (request: ApiRequest, id: string): Promise<boolean> =>
    !(await readForWrite(deps, request)).objects.has(frameworkKey(id)) &&
    (ASSIGNED_ID.test(id) || viewer.cluster().completed.some(framework => framework.id === id))

  return {
    async subscribe(
      request: ApiRequest,
      call: JsonMap,
      callWarnings: readonly string[],
    ): Promise<{ readonly framework: string; readonly reply: RouteResult }> {
      const body = requireCallBody(call)
      if (request.headers[STREAM_ID])
        throw invalid("Subscribe calls should not include the 'Mesos-Stream-Id' header")
      const [givenId, other] = new Set(
        [idOf(mapOf(body.framework_info), 'id'), idOf(call, 'framework_id')].filter(Boolean),
      )
      if (other !== undefined) throw invalid('framework_id differs from subscribe.framework_info.id')
      const id = givenId === undefined ? assignId(request) : checkId(givenId)
      const { warnings, ...settings } = parseSettings(body, id)
      const { accept } = request.headers
      const streamId = randomId()
      const headers = {
        'content-type': contentTypeOf(accept),
        [STREAM_ID]: streamId,
        ...warningHeader([...callWarnings, ...warnings]),
      }
      if (givenId !== undefined && (await wasRemoved(request, id))) {
        const error = recordOf(writeMessage('scheduler.Event', { type: 'ERROR', ...REMOVED }, accept))
        return { framework: id, reply: { status: 200, headers, body: streamOf(error) } }
      }
      const write = { ...request, requestId: `${request.requestId}.${streamId}` }
      await operations.store(FRAMEWORK_KIND).put(write, rowOf(id, settings.info, streamId))
      // A session on a node that has just lost its leadership would never get an offer, and never close.
      if (!book.isOpen) throw new Failure('E_NO_LEADER', 'the leader has changed')
      const subscribed = {
        framework_id: { value: id },
        heartbeat_interval_seconds: HEARTBEAT_MS / 1_000,
        master_info: masterInfo(ownRow(deps)),
      }
      const session = sessions.open(request, streamId, settings, { subscribed })
      void forwardMessages(deps, id, request.signal, event => session.send(event))
      return { framework: id, reply: { status: 200, headers, body: session.read() } }
    },

    /** Handles UPDATE_FRAMEWORK, and returns warnings about its settings. */
    async update(
      request: ApiRequest,
      id: string,
      body: JsonMap,
      { session }: Connected,
    ): Promise<readonly string[]> {
      if (idOf(mapOf(body.framework_info), 'id') !== id)
        throw invalid('update_framework.framework_info.id must be the same as framework_id')
      const { warnings, info, suppressed, admits } = parseSettings(body, id)
      for (const [name, fallback] of Object.entries(IMMUTABLE_FIELDS))
        if (!isSame(info[name] ?? fallback, session.info[name] ?? fallback))
          throw invalid(`the ${name} of a framework cannot be changed`)
      const roles = rolesOf(info)
      const foreign = suppressed.find(role => !roles.includes(role))
      if (foreign !== undefined)
        throw invalid(`suppressed_roles names the role ${foreign}, which the framework lacks`)
      // The optimistic lock keeps an update from recreating a framework that is being removed.
      const lock = (await readForWrite(deps, request)).objects.get(frameworkKey(id))?.modifiedIndex
      if (lock === undefined) throw invalid('Framework cannot be found')
      await operations.store(FRAMEWORK_KIND).put(request, { ...rowOf(id, info, session.id), lock })
      if (sessions.find(id)?.session !== session) return warnings
      session.info = info
      book.update(id, { roles, suppressed, admits })
      return warnings
    },
  }
}
