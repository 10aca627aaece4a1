/**
 * Turns client operations on apps and pods (create, update, scale, restart, remove) into the changes of a deployment.
 */

import type { DeploymentAction, Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { assertEnforceable } from '../../../api/manifests/fields.ts'
import { isMap, type Json, type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { ownName } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, Failure, invalid } from '../../../diagnostics/errors.ts'
import { servicePortsOf, withDefaults } from '../apps/defaults.ts'
import { normalizeApp } from '../apps/normalize.ts'
import { APPS, dependencyPath, parseId } from '../apps/translation.ts'
import { findVersion } from '../apps/versions.ts'
import { assertDocumentSize } from '../limits.ts'
import { appOfWorkload, workloadOfApp } from '../names.ts'
import { PODS } from '../pods/translation.ts'
import { withHostNetwork } from '../settings/host-network.ts'
import { reviewApp, reviewPod } from '../settings/review.ts'
import type { SavedDocument } from './kind.ts'

/** The change of one workload in a deployment. */
export type Change = {
  /** The workload name, including its namespace. */
  readonly name: string
  readonly action: DeploymentAction['action']
  /** Performs the write. The result may have `warnings`. */
  act(request: ApiRequest): Promise<unknown>
}

export const appBody = (body: unknown): JsonMap => {
  if (isMap(body)) return body
  throw invalid('the body must be an app, as a JSON object')
}

/** Whether a workload is a Marathon pod: it has several containers, or was created through `/v2/pods`. */
export const isPod = ({ spec, manifests }: Workload): boolean =>
  spec.kind !== 'batch' && (spec.pod.containers.length > 1 || manifests?.[PODS.name] !== undefined)

/** Whether a workload is a Marathon app. Batches, including scheduled ones, are not. */
export const isApp = (workload: Workload): boolean => workload.spec.kind !== 'batch' && !isPod(workload)

/** Saves a workload's document for a rollback. */
export const savedDocument = (workload: Workload): SavedDocument => {
  const translation = isPod(workload) ? PODS : APPS
  return { dialect: translation.name, document: renderDocument(translation, workload) as JsonMap }
}

export const noApp = (id: string): Failure => new Failure('E_NOT_FOUND', `App '${id}' does not exist`)

/**
 * Whether `id` is the Marathon id of the workload. Comparing workload names is not enough, because `/a/b/c` and
 * `/a/b.c` map to the same name. A caller that is bound to a namespace may omit the namespace.
 */
export const hasId = (row: Workload, id: string, { caller }: Pick<ApiRequest, 'caller'>): boolean => {
  const own = appOfWorkload(row)
  if (own === id) return true
  return caller.namespace !== null && (own === `/${caller.namespace}${id}` || row.spec.pod.marathonId === id)
}

/** Throws E_NOT_FOUND. */
export const findApp = (
  { gateway }: DialectDeps,
  request: Pick<ApiRequest, 'caller'>,
  text: string,
): Workload => {
  const id = `/${text.split('/').filter(Boolean).join('/')}`
  const state = gateway.state()
  const row = state.workloads.get(ownName(workloadOfApp(id), request.caller))
  if (row === undefined || !isApp(row) || !hasId(row, id, request)) throw noApp(id)
  return row
}

/**
 * Scaling skips validation, so that an app with a setting that only an earlier version accepted can still be scaled.
 */
const isScalingOnly = (sent: JsonMap): boolean =>
  Object.keys(sent).every(name => name === 'id' || name === 'instances')

/** Mutually exclusive fields. An update that sets one field of a pair removes the other. */
const EXCLUSIVE_FIELDS = [
  ['cmd', 'args'],
  ['ports', 'portDefinitions'],
] as const

/** A shallow merge: an update replaces top-level fields whole, and null removes a field. */
const mergeUpdate = (current: JsonMap, update: JsonMap): JsonMap => {
  const merged: Record<string, Json> = { ...current, ...update }
  for (const [one, other] of EXCLUSIVE_FIELDS) {
    if (update[one] != null && update[other] == null) delete merged[other]
    if (update[other] != null && update[one] == null) delete merged[one]
  }
  for (const [name, value] of Object.entries(merged)) if (value === null) delete merged[name]
  return merged
}

export const changesOf = (deps: DialectDeps, request: ApiRequest) => {
  const { gateway, operations } = deps
  const toWorkloadName = (id: string): string => ownName(workloadOfApp(parseId(id)), request.caller)

  /** The app that a write to `id` replaces. Throws E_CONFLICT if another app, pod or job has the same workload name. */
  const appAt = (id: string): Workload | undefined => {
    const row = gateway.state().workloads.get(toWorkloadName(id))
    if (row === undefined) return undefined
    // An app stays writable after another client has added a container.
    const isWritable = isApp(row) || (row.spec.kind !== 'batch' && row.manifests?.[APPS.name] !== undefined)
    if (isWritable && hasId(row, parseId(id), request)) return row
    const kind = isWritable ? 'app' : isPod(row) ? 'pod' : 'job'
    throw conflict({
      message: `the ${kind} ${appOfWorkload(row)} already has the workload name ${row.spec.name}, which ${parseId(id)} needs`,
      try: 'choose another id',
    })
  }

  /** The workload that owns each service port. Includes the apps that this request has planned so far. */
  let portOwners: Map<number, string> | undefined
  const listPortOwners = (): Map<number, string> =>
    new Map(
      [...gateway.state().workloads.values()]
        .filter(each => each.manifests?.[APPS.name] !== undefined)
        .flatMap(each =>
          servicePortsOf(renderDocument(APPS, each) as JsonMap).map(port => [port, each.spec.name] as const),
        ),
    )

  const complete = (app: JsonMap, name: string, before: JsonMap | null): JsonMap => {
    portOwners ??= listPortOwners()
    const owners = portOwners
    const used = { has: (port: number) => (owners.get(port) ?? name) !== name }
    const id = parseId(String(app.id))
    const dependencies = Array.isArray(app.dependencies)
      ? app.dependencies.map(each => dependencyPath(String(each), id))
      : []
    const completed = withDefaults(
      { ...normalizeApp(app), id, ...(dependencies.length === 0 ? {} : { dependencies }) },
      { used, before },
    )
    for (const port of servicePortsOf(completed)) owners.set(port, name)
    return completed
  }

  /**
   * `document` is the app without defaults. `sent` has the fields that the client sent, or is null when a stored
   * document is restored.
   */
  const put = (document: JsonMap, sent: JsonMap | null, lock: number | null = null): Change => {
    const name = toWorkloadName(String(document.id ?? ''))
    const row = appAt(String(document.id ?? ''))
    const before = row === undefined ? null : (renderDocument(APPS, row) as JsonMap)
    assertDocumentSize(document, before)
    const completed = complete(document, name, before)
    if (sent !== null && !isScalingOnly(sent)) assertEnforceable(reviewApp(completed))
    const input = {
      name,
      document: sent === null ? completed : withHostNetwork(completed, sent, before),
      translation: APPS,
      lock,
      hasCommands: true,
    } as const
    const isScaling = row !== undefined && row.spec.count !== (document.instances ?? 1)
    const action = row === undefined ? 'start' : isScaling ? 'scale' : 'restart'
    return { name, action, act: call => operations.workloads.applyDocument.run(call, input) }
  }

  const putPod = (document: JsonMap, isRestored: boolean): Change => {
    const id = parseId(String(document.id ?? ''))
    const name = toWorkloadName(id)
    const row = gateway.state().workloads.get(name)
    const before = row === undefined ? null : (renderDocument(PODS, row) as JsonMap)
    assertDocumentSize(document, before)
    if (!isRestored) assertEnforceable(reviewPod(document))
    const input = {
      name,
      document: { ...(isRestored ? document : withHostNetwork(document, document, before)), id },
      translation: PODS,
      lock: null,
      hasCommands: true,
    } as const
    const isScaling = row !== undefined && row.spec.count !== (mapOf(document.scaling).instances ?? 1)
    return {
      name,
      action: row === undefined ? 'start' : isScaling ? 'scale' : 'restart',
      act: call => operations.workloads.applyDocument.run(call, input),
    }
  }

  return {
    putPod: (document: JsonMap): Change => putPod(document, false),
    restore: ({ dialect, document }: SavedDocument): Change =>
      dialect === PODS.name ? putPod(document, true) : put(document, null),
    create(document: JsonMap): Change {
      const name = toWorkloadName(String(document.id ?? ''))
      const row = gateway.state().workloads.get(name)
      if (row !== undefined) throw conflict(`An app with id [${appOfWorkload(row)}] already exists.`)
      return put(document, document, 0)
    },
    put: (document: JsonMap): Change => put(document, document),
    /**
     * With `isPartial`, omitted fields keep their values. An update that has only `version` rolls back to that version.
     */
    update(id: string, update: JsonMap, isPartial: boolean): Change {
      const { version, ...fields } = update
      const row = appAt(id)
      if (row === undefined) return put({ ...fields, id }, fields, 0)
      const current = renderDocument(APPS, row) as JsonMap
      if (typeof version === 'string' && Object.keys(fields).every(name => name === 'id')) {
        const previous = findVersion(row, version)
        if (previous === null) throw new Failure('E_NOT_FOUND', `App '${id}' has no version ${version}`)
        return put(renderDocument(APPS, previous) as JsonMap, null)
      }
      return put({ ...(isPartial ? mergeUpdate(current, fields) : fields), id: current.id ?? id }, fields)
    },
    scale: ({ spec: { name } }: Workload, count: number): Change => ({
      name,
      action: 'scale',
      act: call => operations.workloads.scale.run(call, { name, count }),
    }),
    restart: ({ spec: { name } }: Workload): Change => ({
      name,
      action: 'restart',
      act: call => operations.workloads.restart.run(call, { name }),
    }),
    remove: ({ spec: { name } }: Workload): Change => ({
      name,
      action: 'stop',
      act: call => operations.workloads.remove.run(call, { name }),
    }),
  }
}
