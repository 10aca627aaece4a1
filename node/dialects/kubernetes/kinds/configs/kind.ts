/** What ConfigMaps and Secrets have in common: both are configs of the cluster, so every client sees and changes the same ones. */
import {
  bareName,
  CONFIG_KIND,
  type ConfigKind,
  type ConfigRow,
  configKind,
  DEFAULT_NAMESPACE,
  findConfig,
  inNamespace,
  namespaceOf,
  type State,
  withKind,
} from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { isConfigHiddenFrom } from '../../../../api/operations/tenancy/cluster-configs.ts'
import type { Access } from '../../../../api/requests/access.ts'
import type { KubernetesDeps } from '../../core/deps.ts'
import { changesOfRows, type Kind, type KindNames, type WriteInput } from '../../core/kind.ts'
import {
  type KubernetesObject,
  type Metadata,
  manifestOf,
  namedMetadata,
  writtenIn,
} from '../../core/object.ts'
import { withOutput } from '../../core/row-metadata.ts'

type ConfigMapping = KindNames &
  Pick<Kind, 'columns' | 'problemsOf' | 'withDefaults' | 'reveal'> & {
    readonly config: ConfigKind
    readonly access: { readonly read: Access; readonly write: Access }
    /** `kept`: what `keep` has left of the client's document. */
    fieldsOf(row: ConfigRow, kept: JsonMap): JsonMap
    /** Throws StatusFailure for values that are no base64. */
    valuesOf(document: KubernetesObject): Readonly<Record<string, Uint8Array>>
    /** Of a document, without the values: those are in the row. `name`: of the row. */
    keep(document: KubernetesObject, name: string, before: ConfigRow | null): Promise<JsonMap>
  }

/** The row that an object was made of. It goes along where the object is copied, and into no answer. */
const ROW = Symbol('row')

export const rowOfObject = (object: KubernetesObject): ConfigRow => {
  const row = (object as { readonly [ROW]?: ConfigRow })[ROW]
  if (row === undefined) throw new Error(`${object.metadata.name} was not made of a row`)
  return row
}

export const keptDocument = (row: ConfigRow): JsonMap => writtenIn(row) as JsonMap

export const configMapping = ({ operations, gateway }: KubernetesDeps, mapping: ConfigMapping): Kind => {
  const { config, fieldsOf, valuesOf, keep, ...kind } = mapping
  const { put, remove } = operations.configs[`${config}s`]

  const objectOf = (state: State, row: ConfigRow): KubernetesObject => {
    const kept = keptDocument(row)
    const { name, labels } = row.spec
    const named = namedMetadata((kept.metadata ?? {}) as Partial<Metadata>, {
      name: objectNameOf(row),
      namespace: namespaceOf(name),
      labels,
    })
    const object = {
      apiVersion: 'v1',
      kind: kind.kind,
      metadata: withOutput(state, named, row, kind.plural),
      ...(row.spec.immutable ? { immutable: true } : {}),
      ...fieldsOf(row, kept),
    }
    return Object.assign(object, { [ROW]: row })
  }

  const write = async ({ request, document, before, lock }: WriteInput): Promise<void> => {
    const { name, namespace = DEFAULT_NAMESPACE, labels = {} } = document.metadata
    const state = gateway.state()
    const row = findConfig(state, inNamespace(namespace, name), config)
    const rowName = row?.spec.name ?? freeName(state, inNamespace(namespace, name), config)
    const kept = await keep(document, rowName, row)
    await put.run(request, {
      name: rowName,
      data: valuesOf(document),
      isNew: before === null,
      replacesAll: true,
      removedKeys: [],
      version: null,
      labels,
      isImmutable: document.immutable === true,
      ...(lock === null ? {} : { lock }),
      manifest: manifestOf(kept),
    })
  }

  return {
    ...kind,
    isHiddenFrom: (caller, { name, namespace = DEFAULT_NAMESPACE }) =>
      isConfigHiddenFrom(caller, inNamespace(namespace, name)),
    list: (state, namespace) =>
      CONFIG_KIND.list(state, namespace)
        .filter(row => isShown(row, config))
        .map(row => objectOf(state, row)),
    get(state, namespace, name) {
      const row = findConfig(state, inNamespace(namespace, name), config)
      return row === null || !isShown(row, config) ? null : objectOf(state, row)
    },
    changes: (state, entry) =>
      changesOfRows(entry, 'object', row =>
        CONFIG_KIND.is(row) && isShown(row, config) ? objectOf(state, row) : null,
      ),
    async put(input) {
      valuesOf(input.document)
      if (!input.isDryRun) await write(input)
      return []
    },
    async remove({ request, object, isDryRun }) {
      const { name } = rowOfObject(object).spec
      if (!isDryRun) await remove.run(request, { name, whenUnused: true })
    },
  }
}

/** One that was removed while pods use it is there for them only. */
const isShown = ({ spec, isRemoved }: ConfigRow, kind: ConfigKind): boolean =>
  configKind(spec) === kind && isRemoved === undefined

/** Without its namespace, and without the suffix that only tells it from the other kind. */
const objectNameOf = ({ spec }: ConfigRow): string => {
  const name = bareName(spec.name)
  const suffix = withKind('', configKind(spec))
  return name.endsWith(suffix) ? name.slice(0, -suffix.length) : name
}

const freeName = (state: State, name: string, kind: ConfigKind): string =>
  findConfig(state, name) === null ? name : withKind(name, kind)
