/**
 * Built-in objects, such as the default ServiceAccounts and ClusterRoles. They have no row in the state until a client
 * writes them.
 */
import type { State } from '../../../../scheduler/index.ts'
import type { Json } from '../../../api/manifests/json.ts'
import { apiVersionOf, type Kind, type KindNames, type KubernetesDeps } from '../core/kind.ts'
import { type KubernetesObject, type Metadata, pathOf } from '../core/object.ts'
import { timeOf, uidOf } from '../core/row-metadata.ts'

export type BuiltIn = {
  readonly metadata: Metadata
  /** The string from which the uid is derived, unique within the kind. Defaults to the name. */
  readonly identity?: string
  readonly [field: string]: Json | Metadata | undefined
}

export const builtInObject = (
  state: State,
  names: KindNames,
  { metadata, identity = metadata.name, ...fields }: BuiltIn,
): KubernetesObject => {
  const createdAtMs = state.cluster?.createdAtMs ?? 0
  return {
    apiVersion: apiVersionOf(names),
    kind: names.kind,
    metadata: {
      ...metadata,
      uid: uidOf(state, { createdIndex: 0, createdAtMs }, `${names.plural} ${identity}`),
      resourceVersion: '1',
      creationTimestamp: timeOf(createdAtMs),
    },
    ...fields,
  } as KubernetesObject
}

/**
 * Adds built-in objects to a kind. `objectsOf` is called on every request, because some objects describe kinds that are
 * created later. Its `namespace` is null for all namespaces. `isRecreated` says whether a deleted built-in object is
 * written again, because clients wait for it to reappear with a new `uid`.
 */
export const withBuiltIn = (
  { gateway }: Pick<KubernetesDeps, 'gateway'>,
  kind: Kind,
  objectsOf: (state: State, namespace: string | null) => readonly BuiltIn[],
  isRecreated: (state: State, namespace: string) => boolean = () => false,
): Kind => {
  const find = (state: State, { namespace = '', name }: Metadata): BuiltIn | undefined =>
    objectsOf(state, namespace).find(({ metadata }) => metadata.name === name)
  const isWritten = ({ namespace = '', name }: Metadata): boolean =>
    kind.get(gateway.state(), namespace, name) !== null
  return {
    ...kind,
    list(state, namespace) {
      const written = [...kind.list(state, namespace)]
      const paths = new Set(written.map(({ metadata }) => pathOf(metadata)))
      const own = objectsOf(state, namespace).filter(({ metadata }) => !paths.has(pathOf(metadata)))
      return [...own.map(each => builtInObject(state, kind, each)), ...written]
    },
    get(state, namespace, name) {
      const written = kind.get(state, namespace, name)
      const own = written === null ? find(state, { namespace, name }) : undefined
      return own === undefined ? written : builtInObject(state, kind, own)
    },
    // A built-in object has no row to lock, so its first write is a create.
    put: input => kind.put!(isWritten(input.document.metadata) ? input : { ...input, before: null, lock: 0 }),
    async remove(input) {
      const { request, object, isDryRun } = input
      const { name, namespace = '' } = object.metadata
      const own = find(gateway.state(), object.metadata)
      if (own === undefined || isWritten(object.metadata)) await kind.remove!(input)
      if (own === undefined || isDryRun || !isRecreated(gateway.state(), namespace)) return
      const document = { ...builtInObject(gateway.state(), kind, own), metadata: { name, namespace } }
      const again = { ...request, requestId: `${request.requestId}.again` }
      await kind.put!({ request: again, document, before: null, lock: 0, isDryRun })
    },
  }
}
