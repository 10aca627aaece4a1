/**
 * Removes objects whose owners have all gone. Clients of this API remove dependents with their owner (remover.ts), but `tutti rm` and clients
 * of Docker know no such owners. Only nodes that have loaded this API do it. The next one to load it finds what is left.
 */
import type { State } from '../../../scheduler/index.ts'
import { WRITE_TIMEOUT_MS } from '../../api/operations/operation.ts'
import type { ApiRequest, Caller } from '../../api/requests/request.ts'
import { Failure } from '../../diagnostics/errors.ts'
import type { KubernetesDeps } from './core/deps.ts'
import type { Kind } from './core/kind.ts'
import type { OwnerReference } from './core/object.ts'
import { uidOf } from './core/row-metadata.ts'
import { DEBUGGERS } from './kinds/pods/view/debuggers.ts'
import { ownedObjects, ownedRows } from './requests/dependents.ts'
import { createRemover } from './requests/remover.ts'

/** A client that has removed the owner removes its dependents meanwhile. */
const WAIT_MS = 2_000

const CALLER: Caller = {
  role: 'admin',
  name: 'garbage-collector',
  via: null,
  from: null,
  namespace: null,
  grants: [],
}

/** Unknown kinds may belong to a controller of the user, so they count as present. */
const isPresent = (
  state: State,
  kinds: readonly Kind[],
  namespace: string,
  { apiVersion, kind: name, name: owner, uid }: OwnerReference,
): boolean => {
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : ''
  const kind = kinds.find(each => each.kind === name && each.group === group)
  if (kind === undefined || kind.get(state, namespace, owner)?.metadata.uid === uid) return true
  // It may have another name, or be of another kind since.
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

/** Goes on for as long as the node runs. */
export const collectGarbage = (deps: KubernetesDeps, kinds: readonly Kind[]): void => {
  const { gateway, clock, log, operations } = deps
  const remover = createRemover(deps, kinds)

  /** The next removal of anything is another try. */
  const tell = (error: unknown): void => {
    // Another node may have been faster.
    const isGone = error instanceof Failure && error.code === 'E_NOT_FOUND'
    if (!isGone) log.warn('an object whose owners have gone is still there', { error })
  }

  const removeAll = async (): Promise<void> => {
    const isGarbageIn =
      (state: State) =>
      (owners: readonly OwnerReference[], namespace: string): boolean =>
        !owners.some(owner => isPresent(state, kinds, namespace, owner))
    if (ownedRows(gateway.state(), isGarbageIn(gateway.state())).length === 0) return
    const state = await gateway.read('linear', WRITE_TIMEOUT_MS)
    const isGarbage = isGarbageIn(state)
    for (const { spec } of ownedRows(state, isGarbage))
      if ('type' in spec && spec.type === 'stored' && spec.kind === DEBUGGERS)
        await operations.objects.remove.run(request(), { kind: spec.kind, name: spec.name }).catch(tell)
    const how = { graceSeconds: null, propagation: 'Background', isDryRun: false } as const
    for (const { kind, object } of await ownedObjects(deps, kinds, isGarbage))
      await remover(request(), how)(kind, object).catch(tell)
  }

  let isDue = false
  const collectSoon = (): void => {
    if (isDue) return
    isDue = true
    clock.after(WAIT_MS, () => {
      isDue = false
      removeAll().catch(tell)
    })
  }

  const follow = async (): Promise<void> => {
    const { signal } = new AbortController()
    for await (const entry of gateway.entries({ fromIndex: gateway.state().index + 1, follow: true, signal }))
      if ('type' in entry || entry.changes.some(({ after }) => after === null)) collectSoon()
  }
  collectSoon()
  void follow().catch(error =>
    log.warn('objects without an owner stay until this node starts again', { error }),
  )
}
