/** Typed operations on the stored objects of one kind. Code that has a state and no caller reads through the kind itself (`defineKind`). */
import type { Labels, ObjectKind, ObjectRow } from '../../../../scheduler/index.ts'
import { isOwn, ownName } from '../../requests/access.ts'
import type { Call, OperationDeps, Written } from '../operation.ts'
import type { objectOperations, StoredInput } from './objects.ts'

type PutInput<Document> = Omit<StoredInput, 'kind' | 'manifest' | 'labels' | 'lock'> & {
  readonly document: Document
  readonly labels?: Labels
  /**
   * An optimistic lock: the `modifiedIndex` that the caller has read, or 0 for a new object. If absent, the write is
   * unconditional.
   */
  readonly lock?: number | null
}

/** A caller that is bound to a namespace can access only the objects in it. Writes require the operator role. */
type Store<Document> = {
  get(call: Call, name: string): ObjectRow | undefined
  list(call: Call): readonly ObjectRow[]
  put(call: Call, input: PutInput<Document>): Promise<Written>
  remove(call: Call, name: string): Promise<Written>
}

export const createStore =
  ({ gateway }: OperationDeps, objects: ReturnType<typeof objectOperations>) =>
  <Document>(kind: ObjectKind<Document>): Store<Document> => ({
    get: ({ caller }, name) => kind.get(gateway.state(), ownName(name, caller)),
    list: ({ caller }) => kind.list(gateway.state()).filter(({ spec }) => isOwn(spec.name, caller)),
    put(call, { document, labels = {}, lock = null, ...input }) {
      const manifest = { dialect: kind.dialect, text: JSON.stringify(document) }
      return objects.put.run(call, { ...input, kind: kind.name, labels, lock, manifest })
    },
    remove: (call, name) => objects.remove.run(call, { kind: kind.name, name }),
  })
