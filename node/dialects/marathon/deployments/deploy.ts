/**
 * Starts a deployment: changes all of its workloads atomically in one Raft log entry, and locks them until their pods
 * reach the desired state. Restarts in later steps are paused, and the leader resumes them step by step
 * (deployer.actor.ts).
 */

import {
  type DeploymentAction,
  dependenciesOf,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import { transaction } from '../../../api/operations/operation.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { warningHeader } from '../../../api/requests/warnings.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import { versionOf } from '../apps/versions.ts'
import { appOfWorkload } from '../names.ts'
import { type Change, isPod, savedDocument } from './changes.ts'
import { DEPLOYMENT_KIND, type DeploymentRecord } from './kind.ts'
import { hasDeploymentEnded, unlock } from './unlock.ts'
import { planOf } from './view.ts'

export type Deployed = {
  readonly deploymentId: string
  readonly version: string
  /** Warnings about fields of the documents that have no effect. */
  readonly warnings: readonly string[]
}

type Plan = () => readonly Change[] | Promise<readonly Change[]>

type Started = {
  readonly record: DeploymentRecord
  readonly steps: readonly (readonly DeploymentAction[])[]
  readonly names: readonly string[]
  readonly warnings: readonly string[]
}

/** A response with the deployment's id and warnings in its headers. The body defaults to the id and version. */
export const deployedReply = ({ warnings, ...deployed }: Deployed, status = 200, body?: JsonMap): Reply => {
  const reply = json(body ?? deployed, status)
  const headers = { ...reply.headers, 'marathon-deployment-id': deployed.deploymentId }
  return { ...reply, headers: { ...headers, ...warningHeader(warnings) } }
}

const warningsIn = (result: unknown): readonly string[] =>
  isMap(result) && Array.isArray(result.warnings) ? result.warnings : []

/** A retry is needed only if an overridden deployment finishes at that very moment, so a few attempts are enough. */
const ATTEMPTS_MAX = 8

/** Uses optimistic concurrency. `plan` must read the state itself, because it runs again after a conflicting write. */
export const deploy = async (deps: DialectDeps, request: ApiRequest, plan: Plan): Promise<Deployed> => {
  for (let attempt = 1; ; attempt++) {
    // A retry needs a new request id, because the log has recorded the rejection under the previous one.
    const requestId = attempt === 1 ? request.requestId : `${request.requestId}.again${attempt}`
    try {
      return await deployOnce(deps, { ...request, requestId }, plan)
    } catch (thrown) {
      if (!hasDeploymentEnded(thrown) || attempt === ATTEMPTS_MAX) throw thrown
    }
  }
}

const deployOnce = async (deps: DialectDeps, request: ApiRequest, plan: Plan): Promise<Deployed> => {
  const { gateway, operations, randomId } = deps
  const id = formatUuid(randomId())
  const { result } = await transaction(deps, request, async () => {
    const { record, steps, names, warnings } = await begin(deps, request, plan)
    if (names.length > 0)
      await operations
        .store(DEPLOYMENT_KIND)
        .put(request, { name: id, document: record, lock: 0, deployment: { steps, step: 0 } })
    return { version: record.version, only: names.length === 1 ? names[0] : undefined, warnings }
  })
  const row = result.only === undefined ? undefined : gateway.state().workloads.get(result.only)
  const version = row === undefined ? result.version : versionOf(row)
  return { deploymentId: id, version, warnings: result.warnings }
}

/** A dry run: returns the plan that `deploy` would execute, and changes nothing. */
export const previewDeployment = async (
  deps: DialectDeps,
  request: ApiRequest,
  plan: Plan,
): Promise<JsonMap> => {
  let planned: JsonMap | null = null
  const end = new Error('the end of a dry run')
  await transaction(deps, request, async () => {
    const { record, steps, names } = await begin(deps, request, plan)
    const open = { ...record, id: formatUuid(deps.randomId()), names, deployment: { steps, step: 0 } }
    planned = planOf(deps.gateway.state(), open)
    // Throwing aborts the transaction, and discards its writes.
    throw end
  }).catch(thrown => {
    if (thrown !== end) throw thrown
  })
  return planned ?? {}
}

/** Changes the workloads and computes the steps. The caller stores the steps in the same log entry. */
const begin = async (deps: DialectDeps, request: ApiRequest, plan: Plan): Promise<Started> => {
  const { gateway, operations, clock } = deps
  const changes = await plan()
  const names = new Set<string>()
  for (const { name } of changes) {
    if (names.has(name))
      throw conflict({
        message: `two ids in the request name the workload ${name}`,
        why: 'below the first group, a slash and a dot in an id give the same name',
        try: 'list each app once, or rename one',
      })
    names.add(name)
  }
  // Capture the workloads first, because the changes mutate this state.
  const old = new Map(
    [...names].flatMap(name => {
      const row = gateway.state().workloads.get(name)
      return row === undefined ? [] : [[name, snapshotOf(row)] as const]
    }),
  )
  await unlock(deps, request, names)
  const warnings: string[] = []
  for (const change of changes) warnings.push(...warningsIn(await change.act(request)))
  const steps = planSteps(gateway.state(), changes)
  for (const { workload: name, action } of steps.slice(1).flat())
    if (action === 'restart') await operations.workloads.steer.run(request, { name, action: 'pause' })
  const now = (name: string) => {
    const row = gateway.state().workloads.get(name)
    return row === undefined ? old.get(name) : snapshotOf(row)
  }
  const record: DeploymentRecord = {
    version: new Date(clock.wallMs()).toISOString(),
    ids: Object.fromEntries([...names].map(name => [name, now(name)?.id ?? `/${name}`])),
    pods: [...names].filter(name => now(name)?.isPod),
    before: Object.fromEntries([...names].map(name => [name, old.get(name)?.document ?? null])),
  }
  return { record, steps, names: [...names], warnings }
}

const snapshotOf = (row: Workload) => ({
  id: appOfWorkload(row),
  isPod: isPod(row),
  document: savedDocument(row),
})

/** Orders the changes into steps topologically: dependencies come first, and removals last. */
const planSteps = (state: State, changes: readonly Change[]): readonly (readonly DeploymentAction[])[] => {
  const remaining = new Map(
    changes.filter(({ action }) => action !== 'stop').map(change => [change.name, change]),
  )
  const levels = new Map<string, number>()
  const levelOf = (name: string): number => {
    const known = levels.get(name)
    if (known !== undefined) return known
    // Guards against endless recursion, although the state machine rejects dependency cycles.
    levels.set(name, 0)
    const row = state.workloads.get(name)
    const others = row === undefined ? [] : dependenciesOf(row).filter(other => remaining.has(other))
    const level = Math.max(-1, ...others.map(levelOf)) + 1
    levels.set(name, level)
    return level
  }
  const steps: DeploymentAction[][] = []
  for (const { name, action } of remaining.values()) {
    const level = levelOf(name)
    steps[level] = [...(steps[level] ?? []), { workload: name, action }]
  }
  const stopped = changes.filter(({ action }) => action === 'stop')
  if (stopped.length > 0) steps.push(stopped.map(({ name, action }) => ({ workload: name, action })))
  return steps
}

/** Formats an id as a UUID, which clients expect. */
const formatUuid = (id: string): string => {
  const digits = id.replace(/[^0-9a-f]/gi, '').toLowerCase()
  return digits.length < 32 ? id : digits.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*$/, '$1-$2-$3-$4-$5')
}
