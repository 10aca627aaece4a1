/**
 * The garbage collector, which deletes objects whose owners no longer exist. A DELETE through this API cascades at once
 * (requests/remover.ts), but `tutti rm` and Docker's clients ignore owner references. The collector runs only on nodes
 * that have loaded this API. Garbage that is left over is collected when the next node loads it.
 */
import type { State } from '../../../scheduler/index.ts'
import { WRITE_TIMEOUT_MS } from '../../api/operations/operation.ts'
import type { ApiRequest, Caller } from '../../api/requests/request.ts'
import { Failure } from '../../diagnostics/errors.ts'
import type { Kind, KubernetesDeps } from './core/kind.ts'
import type { OwnerReference } from './core/object.ts'
import { uidOf } from './core/row-metadata.ts'
import { DEBUGGERS } from './kinds/pods/view/debuggers.ts'
import { findOwnedObjects, listOwnedRows } from './requests/dependents.ts'
import { createRemover } from './requests/remover.ts'

/** The delay before a collection, which lets a cascading DELETE remove the dependents itself. */
const WAIT_MS = 2_000

const CALLER: Caller = {
  role: 'admin',
  name: 'garbage-collector',
  via: null,
  from: null,
  namespace: null,
  grants: [],
}

/**
 * Whether an owner exists. An owner of an unknown kind may belong to a user's controller, so it is assumed to exist.
 */
const ownerExists = (
  state: State,
  kinds: readonly Kind[],
  namespace: string,
  { apiVersion, kind: name, name: owner, uid }: OwnerReference,
): boolean => {
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : ''
  const kind = kinds.find(each => each.kind === name && each.group === group)
  if (kind === undefined || kind.get(state, namespace, owner)?.metadata.uid === uid) return true
  // The workload with this uid may since have changed its object name or its kind.
  return [...state.workloads.values()].some(workload => uidOf(state, workload, kind.plural) === uid)
}

const request = (): ApiRequest => ({
  method: 'DELETE',
  path: '',
  query: {},
  parameters: {},
  headers: {},
  caller: CALLER,
  requestId: crypto.randomUUID(),
  isForwarded: false,
  signal: new AbortController().signal,
  body: async () => undefined,
  async *bytes() {},
})

/** Starts the collector, which runs until the node stops. */
export const collectGarbage = (deps: KubernetesDeps, kinds: readonly Kind[]): void => {
  const { gateway, clock, log, operations } = deps
  const remover = createRemover(deps, kinds)

  /** Logs a failed deletion. The next deletion of any row triggers a retry. */
  const logFailure = (error: unknown): void => {
    // Another node may have deleted the object first.
    const isGone = error instanceof Failure && error.code === 'E_NOT_FOUND'
    if (!isGone)
      log.warn('garbage collection failed to delete an object whose owners no longer exist', { error })
  }

  const removeAll = async (): Promise<void> => {
    const isGarbageIn =
      (state: State) =>
      (owners: readonly OwnerReference[], namespace: string): boolean =>
        !owners.some(owner => ownerExists(state, kinds, namespace, owner))
    if (listOwnedRows(gateway.state(), isGarbageIn(gateway.state())).length === 0) return
    const state = await gateway.read('linear', WRITE_TIMEOUT_MS)
    const isGarbage = isGarbageIn(state)
    for (const { spec } of listOwnedRows(state, isGarbage))
      if ('type' in spec && spec.type === 'stored' && spec.kind === DEBUGGERS)
        await operations.objects.remove.run(request(), { kind: spec.kind, name: spec.name }).catch(logFailure)
    const options = { graceSeconds: null, propagation: 'Background', isDryRun: false } as const
    for (const { kind, object } of await findOwnedObjects(deps, kinds, isGarbage))
      await remover(request(), options)(kind, object).catch(logFailure)
  }

  let isDue = false
  const collectSoon = (): void => {
    if (isDue) return
    isDue = true
    clock.after(WAIT_MS, () => {
      isDue = false
      removeAll().catch(logFailure)
    })
  }

  const follow = async (): Promise<void> => {
    const { signal } = new AbortController()
    for await (const entry of gateway.entries({ fromIndex: gateway.state().index + 1, follow: true, signal }))
      if ('type' in entry || entry.changes.some(({ after }) => after === null)) collectSoon()
  }
  collectSoon()
  void follow().catch(error => log.warn('garbage collection has stopped until this node restarts', { error }))
}
