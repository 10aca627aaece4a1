/** Objects that the cluster has by itself. They have no row in the state until a client writes one. */
import type { State } from '../../../../scheduler/index.ts'
import type { Json } from '../../../api/manifests/json.ts'
import type { KubernetesDeps } from '../core/deps.ts'
import { apiVersionOf, type Kind, type KindNames } from '../core/kind.ts'
import { type KubernetesObject, type Metadata, pathOf } from '../core/object.ts'
import { timeOf, uidOf } from '../core/row-metadata.ts'

export type BuiltIn = {
  readonly metadata: Metadata
  /** What tells it from others of its kind. Absent: its name. */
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
 * `objectsOf`: called for each answer, because some tell of kinds that are made later. `namespace` null: of all. `isMadeAgain`: whether the
 * cluster writes one that a client has removed: clients wait for its next `uid`.
 */
export const withBuiltIn = (
  { gateway }: Pick<KubernetesDeps, 'gateway'>,
  kind: Kind,
  objectsOf: (state: State, namespace: string | null) => readonly BuiltIn[],
  isMadeAgain: (state: State, namespace: string) => boolean = () => false,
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
    // One without a row has no version that a lock could be about.
    put: input => kind.put!(isWritten(input.document.metadata) ? input : { ...input, before: null, lock: 0 }),
    async remove(input) {
      const { request, object, isDryRun } = input
      const { name, namespace = '' } = object.metadata
      const own = find(gateway.state(), object.metadata)
      if (own === undefined || isWritten(object.metadata)) await kind.remove!(input)
      if (own === undefined || isDryRun || !isMadeAgain(gateway.state(), namespace)) return
      const document = { ...builtInObject(gateway.state(), kind, own), metadata: { name, namespace } }
      const again = { ...request, requestId: `${request.requestId}.again` }
      await kind.put!({ request: again, document, before: null, lock: 0, isDryRun })
    },
  }
}
