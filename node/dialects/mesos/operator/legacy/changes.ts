/** The legacy (pre-v1) endpoints that change state. Each translates its request into a v1 operator call. */

import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { CLUSTER_OPERATOR } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { type Method, type Params, type Route, route } from '../../../../api/requests/route.ts'
import { invalid, messageOf } from '../../../../diagnostics/errors.ts'
import { readBody } from '../../messages/body.ts'
import { OPERATOR_BODY_MIB_MAX } from '../../messages/limits.ts'
import { parseJson, readMessage, requireCallBody } from '../../messages/messages.ts'
import type { Action } from '../handlers.ts'
import type { OnLeader } from '../leader.ts'

const DONE = { status: 200, headers: {}, body: '' } as const

type Change = {
  readonly type: string
  readonly method: Method
  readonly paths: readonly string[]
  /** Builds the body of the v1 call from the request. */
  read(request: ApiRequest, params: Params): Promise<JsonMap>
}

const readJson = async (request: ApiRequest): Promise<Json> => ((await request.body()) ?? {}) as Json

const readForm = async (request: ApiRequest): Promise<URLSearchParams> =>
  new URLSearchParams(Buffer.from(await readBody(request, OPERATOR_BODY_MIB_MAX)).toString())

const both = (path: string): readonly string[] => [path, `/master${path}`]

/** Reads the form `slaveId=ID&resources=[…]`. `name` is the form field that holds the list. */
const readList =
  (name: string) =>
  async (request: ApiRequest): Promise<JsonMap> => {
    const form = await readForm(request)
    const agent = form.get('slaveId')
    if (agent === null)
      throw invalid({ message: 'slaveId is missing', try: `the body slaveId=ID&${name}=[…]` })
    return { agent_id: { value: agent }, [name]: parseList(name, form.get(name)) }
  }

const parseList = (name: string, text: string | null): Json => {
  try {
    return parseJson(text ?? '')
  } catch (thrown) {
    throw invalid({ message: `${name} must be a JSON list`, why: messageOf(thrown), cause: thrown })
  }
}

const CHANGES: readonly Change[] = [
  {
    type: 'TEARDOWN',
    method: 'POST',
    paths: ['/master/teardown'],
    async read(request) {
      const id = (await readForm(request)).get('frameworkId')
      if (id === null) throw invalid({ message: 'the framework is missing', try: 'the body frameworkId=ID' })
      return { framework_id: { value: id } }
    },
  },
  { type: 'RESERVE_RESOURCES', method: 'POST', paths: ['/master/reserve'], read: readList('resources') },
  { type: 'UNRESERVE_RESOURCES', method: 'POST', paths: ['/master/unreserve'], read: readList('resources') },
  { type: 'CREATE_VOLUMES', method: 'POST', paths: ['/master/create-volumes'], read: readList('volumes') },
  { type: 'DESTROY_VOLUMES', method: 'POST', paths: ['/master/destroy-volumes'], read: readList('volumes') },
  {
    type: 'START_MAINTENANCE',
    method: 'POST',
    paths: ['/master/machine/down'],
    read: async request => ({ machines: await readJson(request) }),
  },
  {
    type: 'STOP_MAINTENANCE',
    method: 'POST',
    paths: ['/master/machine/up'],
    read: async request => ({ machines: await readJson(request) }),
  },
  {
    type: 'UPDATE_MAINTENANCE_SCHEDULE',
    method: 'POST',
    paths: ['/master/maintenance/schedule'],
    read: async request => ({ schedule: await readJson(request) }),
  },
  {
    type: 'UPDATE_WEIGHTS',
    method: 'PUT',
    paths: both('/weights'),
    read: async request => ({ weight_infos: await readJson(request) }),
  },
  {
    type: 'SET_QUOTA',
    method: 'POST',
    paths: both('/quota'),
    read: async request => ({ quota_request: await readJson(request) }),
  },
  {
    type: 'REMOVE_QUOTA',
    method: 'DELETE',
    paths: both('/quota/*'),
    read: async (_request, { '*': role = '' }) => ({ role }),
  },
]

export const changeRoutes = (
  actions: Readonly<Record<string, Action>>,
  onLeader: OnLeader,
): readonly Route[] =>
  CHANGES.flatMap(({ type, method, paths, read }) => {
    const action = actions[type]
    if (action === undefined) return []
    const part = type.toLowerCase()
    const act = async (request: ApiRequest, params: Params) => {
      const text = JSON.stringify({ type, [part]: await read(request, params) })
      await action(request, requireCallBody(readMessage('master.Call', Buffer.from(text), undefined)))
      return DONE
    }
    return paths.map(path =>
      route(method, path, CLUSTER_OPERATOR, (request, params) =>
        // TEARDOWN runs on the leader, which holds the history of completed frameworks.
        type === 'TEARDOWN' ? onLeader(request, () => act(request, params)) : act(request, params),
      ),
    )
  })
