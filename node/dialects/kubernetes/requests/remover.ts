/** Cascading deletion: deletes an object and its dependents, honouring finalizers and the propagation policy. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { Kind, KubernetesDeps, RemoveInput } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { timeOf } from '../core/row-metadata.ts'
import { findDependents } from './dependents.ts'
import { factsOf } from './kind-facts.ts'
import { withServerFields } from './server-fields.ts'

type Options = Pick<RemoveInput, 'graceSeconds' | 'propagation' | 'isDryRun'>

/** `kinds` are all kinds of the API. */
export const createRemover = (
  deps: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kinds: readonly Kind[],
): ((request: ApiRequest, options: Options) => (kind: Kind, object: KubernetesObject) => Promise<void>) => {
  const { clock, gateway } = deps

  const put = (
    kind: Kind,
    before: KubernetesObject,
    metadata: Partial<KubernetesObject['metadata']>,
    { request, isDryRun }: { readonly request: ApiRequest; readonly isDryRun: boolean },
  ): Promise<readonly string[]> => {
    const current = withServerFields(before, before, factsOf(kind).hasGeneration)
    const document = { ...current, metadata: { ...current.metadata, ...metadata } }
    return kind.put!({ request, document, before, lock: null, isDryRun })
  }

  /** Sets `deletionTimestamp`. An object with finalizers remains until the last finalizer is removed. */
  const markDeleted = async (
    kind: Kind,
    object: KubernetesObject,
    options: { readonly request: ApiRequest; readonly isDryRun: boolean },
  ): Promise<void> => {
    const { deletionTimestamp, generation = 1 } = object.metadata
    if (deletionTimestamp !== undefined) return
    const next = factsOf(kind).hasGeneration ? { generation: generation + 1 } : {}
    const time = timeOf(clock.wallMs())
    await put(kind, object, { ...next, deletionTimestamp: time, deletionGracePeriodSeconds: 0 }, options)
  }

  return (request, { graceSeconds, propagation, isDryRun }) => {
    let writes = 0
    /** Returns the request with a new id, because each write needs its own. */
    const next = (): ApiRequest => ({
      ...request,
      requestId: writes++ === 0 ? request.requestId : `${request.requestId}.${writes}`,
    })
    const remove = async (kind: Kind, object: KubernetesObject): Promise<void> => {
      if ((object.metadata.finalizers ?? []).length > 0 && kind.put)
        return markDeleted(kind, object, { request: next(), isDryRun })
      const dependents = await findDependents(deps, kinds, object)
      const { leaving = [], staying = [] } = Object.groupBy(dependents, ({ otherOwners }) =>
        propagation !== 'Orphan' && otherOwners.length === 0 ? 'leaving' : 'staying',
      )
      const input = { object, graceSeconds, propagation }
      if (staying.length > 0) await kind.remove!({ ...input, request, isDryRun: true })
      // Remove the owner reference before deleting the owner. Otherwise the garbage collector could delete these
      // dependents.
      for (const { kind, object, otherOwners } of staying)
        if (kind.put) await put(kind, object, { ownerReferences: otherOwners }, { request: next(), isDryRun })
      await kind.remove!({ ...input, request: next(), isDryRun })
      for (const { kind, object } of leaving) {
        const { name, namespace = '' } = object.metadata
        const isGone = !isDryRun && kind.get(gateway.state(), namespace, name) === null
        if (!isGone) await remove(kind, object).catch(ignoreNotFound)
      }
    }
    return remove
  }
}

/** Ignores a 404, because a dependent may already have been deleted with its owner. */
const ignoreNotFound = (thrown: unknown): void => {
  if (!(thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')) throw thrown
}
