/** Makes the writes of a kind atomic, for kinds whose objects span several rows. */
import { transaction } from '../../../api/operations/operation.ts'
import type { Kind, KubernetesDeps, WriteInput } from '../core/kind.ts'

/** `isOneRow` returns true for a write that changes a single row, and so needs no transaction. */
export const transactional = (
  deps: Pick<KubernetesDeps, 'gateway'>,
  kind: Kind,
  isOneRow: (input: WriteInput) => boolean = () => false,
): Kind => {
  const { put, remove } = kind
  return {
    ...kind,
    ...(put && {
      put: async input =>
        input.isDryRun || isOneRow(input)
          ? put(input)
          : (await transaction(deps, input.request, () => put(input))).result,
    }),
    ...(remove && {
      remove: async input =>
        input.isDryRun ? remove(input) : (await transaction(deps, input.request, () => remove(input))).result,
    }),
  }
}
