/** LimitRange admission for the size of a PersistentVolumeClaim. api/operations/limits/ checks containers and pods, for every API. */
import type { State } from '../../../../scheduler/index.ts'
import { mapOf } from '../../../api/manifests/json.ts'
import { limitItemsOf } from '../../../api/operations/limits/documents.ts'
import { parseAmount } from '../../../api/operations/limits/usage.ts'
import { forbidden } from '../core/errors.ts'
import type { KindNames } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'

export const CLAIM = 'PersistentVolumeClaim'

const storageOf = (claim: KubernetesObject): string =>
  String(mapOf(claim, 'spec', 'resources', 'requests').storage ?? '0')

/** `before` is null for a new claim. Throws 403. */
export const checkClaimRange = (
  state: State,
  kind: KindNames,
  { before, after }: { readonly before: KubernetesObject | null; readonly after: KubernetesObject },
): void => {
  if (kind.kind !== CLAIM) return
  const { name, namespace = '' } = after.metadata
  const storage = storageOf(after)
  // A claim that predates the LimitRange may still be updated, as long as its size stays the same.
  if (before !== null && storageOf(before) === storage) return
  const bytes = (text: string): number => parseAmount('storage', text)
  const why = (word: string, limit: string): string =>
    `${word} storage usage per ${CLAIM} is ${limit}, but request is ${storage}`
  const problems = limitItemsOf(state, namespace)
    .filter(({ type }) => type === CLAIM)
    .flatMap(({ min: { storage: least = storage } = {}, max: { storage: most = storage } = {} }) => [
      ...(bytes(storage) < bytes(least) ? [why('minimum', least)] : []),
      ...(bytes(storage) > bytes(most) ? [why('maximum', most)] : []),
    ])
  if (problems.length > 0)
    throw forbidden(kind, name, problems.length === 1 ? problems[0]! : `[${problems.join(', ')}]`)
}
