/**
 * Admission of one-off commands, which run once and attached, like `docker compose run`. The caller needs the same
 * permissions as for `tutti apply` of the same workload.
 */
import {
  findTarget,
  hasHostCommands,
  isWorkloadName,
  namespaceOf,
  olderMembers,
  podsOfWorkload,
  type State,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { conflict, Failure, invalidField } from '../../../diagnostics/errors.ts'
import { checkCaller, ownName } from '../../requests/access.ts'
import { listed } from '../../requests/names.ts'
import type { Caller } from '../../requests/request.ts'
import { type Call, OPERATOR, type OperationDeps, readForWrite } from '../operation.ts'
import type { Operations } from '../operations.ts'
import { checkPrivileges } from '../tenancy/privileges.ts'
import { buildOneOff, copyModel, type Overrides, type Streams } from './spec.ts'

export type OneOffDeps = OperationDeps & { readonly operations: Pick<Operations, 'workloads'> }

type Like = Overrides & { readonly like: string; readonly name: string }

export type OneOffInput = Streams & { readonly source: Like | { readonly spec: WorkloadSpec } }

/** `call` carries the identity under which the workload is written. */
export type Admitted = { readonly spec: WorkloadSpec; readonly call: Call }

/** A leader with an earlier protocol would replace a lost pod, and so run the command twice. */
const PROTOCOL_MIN = 5

/** Writes nothing. Throws E_FORBIDDEN, E_NOT_FOUND, E_INVALID, E_CONFLICT, E_VERSION. */
export const admitOneOff = async (deps: OneOffDeps, call: Call, input: OneOffInput): Promise<Admitted> => {
  const { source } = input
  checkCaller(call.caller, 'run one-off commands', OPERATOR)
  // Input requires the same permission as `tutti attach`. Without input, the caller gains no more than from a batch job
  // and its logs.
  if (input.hasInput || input.tty)
    checkCaller(call.caller, 'give input or a terminal to a command', { ...OPERATOR, grant: 'exec' })
  const state = await readForWrite(deps, call)
  checkMembers(state)
  const requested =
    'spec' in source
      ? { call, spec: { ...source.spec, name: ownName(source.spec.name, call.caller) } }
      : await resolveModel(deps, call, state, source)
  const spec = buildOneOff(requested.spec, input)
  if (state.workloads.has(spec.name) || state.podsByWorkload.has(spec.name))
    throw conflict({ message: `there is a workload ${spec.name} already`, try: 'another --name, or none' })
  await deps.operations.workloads.planApply.run(requested.call, { spec, keepsCount: false, checkIndex: 0 })
  return { spec, call: requested.call }
}

const resolveModel = async (deps: OneOffDeps, call: Call, state: State, source: Like): Promise<Admitted> => {
  const { like, ...overrides } = source
  const target = findTarget(state, ownName(like, call.caller))
  const named = target?.type === 'workload' && target.node === null ? target : { workload: like, slot: null }
  const { spec: model } = await deps.operations.workloads.get.run(call, { name: named.workload })
  const name = ownName(source.name, call.caller)
  if (!isWorkloadName(name) || namespaceOf(name) !== namespaceOf(model.name))
    throw invalidField('name', `name must be a workload name in the namespace of ${model.name}`)
  const { pod } = model
  checkPrivileges(call.caller, { action: `run a command like ${model.name}`, workload: model.name, pod })
  const couldReach = hasHostCommands(pod) || pod.containers.some(({ downloads = [] }) => downloads.length > 0)
  return {
    spec: preferNodesOf(state, model.name, copyModel(model, { ...overrides, name, slot: named.slot ?? 1 })),
    call: couldReach && !pod.mayReachNode ? { ...call, caller: withoutHostMounts(call.caller) } : call,
  }
}

const PREFERRED_NODES_MAX = 10

/**
 * Prefers the nodes that have run the newest pods of `model`, the copied workload, because they have its image.
 * Elsewhere the command could wait minutes for it.
 */
const preferNodesOf = (state: State, model: string, spec: WorkloadSpec): WorkloadSpec => {
  const started = podsOfWorkload(state, model).filter(
    pod => pod.state === 'running' || pod.containers.some(({ runtimeId }) => runtimeId !== null),
  )
  const newest = started.reduce((most, { generation }) => Math.max(most, generation), 0)
  const nodes = new Set(started.filter(({ generation }) => generation === newest).map(({ node }) => node))
  if (nodes.size === 0) return spec
  const values = [...nodes].slice(-PREFERRED_NODES_MAX)
  const preference = { attribute: 'node.id', operator: 'in', values, hard: false, weight: 100 } as const
  return { ...spec, place: { ...spec.place, constraints: [...spec.place.constraints, preference] } }
}

/**
 * Drops the caller's host access, because an admin who reuses a tenant's template does not vouch for its variables and
 * downloads.
 */
const withoutHostMounts = (caller: Caller): Caller => ({
  ...caller,
  role: 'operator',
  grants: caller.grants.filter(grant => grant !== 'host-mounts'),
})

const checkMembers = (state: State): void => {
  const names = olderMembers(state, PROTOCOL_MIN).map(({ name }) => name)
  if (names.length === 0) return
  throw new Failure('E_VERSION', {
    message: `one-off commands need a newer version of Tutti on ${listed(names)}`,
    why: 'an older node could start the command a second time',
    try: 'upgrade or remove these nodes: tutti nodes -o wide',
  })
}
