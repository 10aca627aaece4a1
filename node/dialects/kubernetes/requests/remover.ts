/** Removes an object with what belongs to it. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { KubernetesDeps } from '../core/deps.ts'
import type { Kind, RemoveInput } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { timeOf } from '../core/row-metadata.ts'
import { dependentsOf } from './dependents.ts'
import { factsOf } from './kind-facts.ts'
import { withServerFields } from './server-fields.ts'

type How = Pick<RemoveInput, 'graceSeconds' | 'propagation' | 'isDryRun'>

/** `kinds`: all of the API. */
export const createRemover = (
  deps: Pick<KubernetesDeps, 'gateway' | 'clock'>,
  kinds: readonly Kind[],
): ((request: ApiRequest, how: How) => (kind: Kind, object: KubernetesObject) => Promise<void>) => {
  const { clock, gateway } = deps

  const put = (
    kind: Kind,
    before: KubernetesObject,
    metadata: Partial<KubernetesObject['metadata']>,
    { request, isDryRun }: { readonly request: ApiRequest; readonly isDryRun: boolean },
  ): Promise<readonly string[]> => {
    const present = withServerFields(before, before, factsOf(kind).hasGeneration)
    const document = { ...present, metadata: { ...present.metadata, ...metadata } }
    return kind.put!({ request, document, before, lock: null, isDryRun })
  }

  /** An object with finalizers stays until the last of them is taken away. */
  const retire = async (
    kind: Kind,
    object: KubernetesObject,
    how: { readonly request: ApiRequest; readonly isDryRun: boolean },
  ): Promise<void> => {
    const { deletionTimestamp, generation = 1 } = object.metadata
    if (deletionTimestamp !== undefined) return
    const next = factsOf(kind).hasGeneration ? { generation: generation + 1 } : {}
    const time = timeOf(clock.wallMs())
    await put(kind, object, { ...next, deletionTimestamp: time, deletionGracePeriodSeconds: 0 }, how)
  }

  return (request, { graceSeconds, propagation, isDryRun }) => {
    let writes = 0
    /** Each write of one request has an id of its own. */
    const next = (): ApiRequest => ({
      ...request,
      requestId: writes++ === 0 ? request.requestId : `${request.requestId}.${writes}`,
    })
    const remove = async (kind: Kind, object: KubernetesObject): Promise<void> => {
      if ((object.metadata.finalizers ?? []).length > 0 && kind.put)
        return retire(kind, object, { request: next(), isDryRun })
      const dependents = await dependentsOf(deps, kinds, object)
      const [leaving, staying] = [true, false].map(isLeaving =>
        dependents.filter(
          ({ otherOwners }) => (propagation !== 'Orphan' && otherOwners.length === 0) === isLeaving,
        ),
      )
      const input = { object, graceSeconds, propagation }
      if (staying!.length > 0) await kind.remove!({ ...input, request, isDryRun: true })
      // Before the owner has gone: objects without one are removed (garbage.ts).
      for (const { kind, object, otherOwners } of staying!)
        if (kind.put) await put(kind, object, { ownerReferences: otherOwners }, { request: next(), isDryRun })
      await kind.remove!({ ...input, request: next(), isDryRun })
      for (const { kind, object } of leaving!) {
        const { name, namespace = '' } = object.metadata
        const isGone = !isDryRun && kind.get(gateway.state(), namespace, name) === null
        if (!isGone) await remove(kind, object).catch(unlessGone)
      }
    }
    return remove
  }
}

/** It may have gone with its owner. */
const unlessGone = (thrown: unknown): void => {
  if (!(thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')) throw thrown
}
