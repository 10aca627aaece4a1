/** Routes for the cluster autoscaler, which requests and releases machines. */
import {
  COOL_DOWN_MS_DEFAULT,
  IDLE_MS_DEFAULT,
  type MachineHook,
  type MachineRequest,
  START_MS_DEFAULT,
} from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import type { MachinesNow } from '../../../api/operations/machines/machines.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import type { MachinesRequest, MachinesView } from '../schema/machines.ts'
import { route } from './endpoint.ts'
import { callOf, written } from './envelope.ts'

const NUMBERS = ['min', 'max', 'idleMs', 'coolDownMs', 'startMs'] as const
const FIELDS = [...NUMBERS, 'webhook', 'command'] satisfies (keyof MachinesRequest)[]

const NONE: MachinesView = {
  settings: null,
  comingCount: 0,
  waiting: null,
  isFull: false,
  idle: [],
  requests: [],
}

const formatHook = (hook: MachineHook): string =>
  hook.type === 'webhook' ? `webhook ${new URL(hook.url).origin}` : `command ${hook.program}`

const stateOf = (request: MachineRequest): MachinesView['requests'][number]['state'] => {
  if (request.problem !== undefined) return 'failed'
  if (request.endedAtMs !== undefined) return 'ended'
  return request.calledAtMs === undefined ? 'draining' : 'called'
}

const viewOf = ({ machines: { settings, requests }, status, state }: MachinesNow): MachinesView => {
  const { min, max, hook, idleMs = IDLE_MS_DEFAULT, coolDownMs = COOL_DOWN_MS_DEFAULT } = settings
  const { startMs = START_MS_DEFAULT } = settings
  return {
    settings: { min, max, hook: formatHook(hook), idleMs, coolDownMs, startMs },
    ...status,
    idle: status.idle.map(id => nameOfNode(state, id)),
    requests: requests.toReversed().map(request => ({
      id: request.id,
      action: request.action,
      count: request.count,
      node: request.node === undefined ? null : nameOfNode(state, request.node),
      region: request.region ?? null,
      reason: request.reason,
      at: new Date(request.atMs).toISOString(),
      state: stateOf(request),
      problem: request.problem ?? null,
    })),
  }
}

const parseHook = (fields: DocumentReader): { readonly hook?: MachineHook } => {
  if (fields.has('webhook') && fields.has('command'))
    throw invalid({
      message: 'webhook and command are mutually exclusive',
      why: 'each machine would be added twice',
      try: 'set only one of them',
    })
  if (fields.has('webhook')) return { hook: { type: 'webhook', url: fields.text('webhook') } }
  return fields.has('command') ? { hook: { type: 'command', program: fields.text('command') } } : {}
}

export const machineRoutes = ({ operations: { machines } }: DialectDeps): readonly Route[] => [
  route('GET', '/machines', machines.read.access, async request => {
    const now = await machines.read.run(callOf(request), undefined)
    return json(now === null ? NONE : viewOf(now))
  }),
  route('POST', '/machines', machines.set.access, async request => {
    const fields = await readFields(request, FIELDS)
    const numbers = Object.fromEntries(
      NUMBERS.flatMap(name => (fields.has(name) ? [[name, fields.number(name)]] : [])),
    )
    const result = await machines.set.run(callOf(request), { ...numbers, ...parseHook(fields) })
    const message = result.changed
      ? 'cluster autoscaling is on: machines are requested when pods lack capacity'
      : 'nothing has changed'
    return written({ ...result, message })
  }),
  route('DELETE', '/machines', machines.off.access, async request => {
    const { drained, ...result } = await machines.off.run(callOf(request), undefined)
    const left =
      drained.length === 0 ? '' : `; ${drained.join(', ')} stays drained: tutti activate ${drained[0]}`
    const message = result.changed
      ? `cluster autoscaling is off${left}`
      : 'cluster autoscaling is already off'
    return written({ ...result, message })
  }),
]
