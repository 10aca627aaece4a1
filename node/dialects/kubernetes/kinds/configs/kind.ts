/**
 * The shared implementation of ConfigMaps and Secrets. Both are backed by Tutti's configs, so clients of every API see
 * and change the same data.
 */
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
import {
  changesOfRows,
  type Kind,
  type KindNames,
  type KubernetesDeps,
  type WriteInput,
} from '../../core/kind.ts'
import {
  defineRows,
  type KubernetesObject,
  type Metadata,
  manifestOf,
  namedMetadata,
} from '../../core/object.ts'
import { withOutput } from '../../core/row-metadata.ts'

type ConfigMapping = KindNames &
  Pick<Kind, 'columns' | 'problemsOf' | 'withDefaults' | 'reveal'> & {
    readonly config: ConfigKind
    readonly access: { readonly read: Access; readonly write: Access }
    /** Renders the data fields. `stored` is the client's document as `toStored` returned it. */
    fieldsOf(row: ConfigRow, stored: JsonMap): JsonMap
    /** Decodes the values. Throws StatusFailure for invalid base64. */
    valuesOf(document: KubernetesObject): Readonly<Record<string, Uint8Array>>
    /** Returns the document to store, without its values, which the row holds. `name` is the row's name. */
    toStored(document: KubernetesObject, name: string, before: ConfigRow | null): Promise<JsonMap>
  }

/** The key under which an object carries its source row. As a symbol, it survives spreading and is never serialized. */
const ROW = Symbol('row')

export const rowOfObject = (object: KubernetesObject): ConfigRow => {
  const row = (object as { readonly [ROW]?: ConfigRow })[ROW]
  if (row === undefined) throw new Error(`${object.metadata.name} was not built from a row`)
  return row
}

const ROWS = defineRows<JsonMap>(CONFIG_KIND.name)

export const storedDocument = (row: ConfigRow): JsonMap => ROWS.documentOf(row) ?? {}

export const configMapping = ({ operations, gateway }: KubernetesDeps, mapping: ConfigMapping): Kind => {
  const { config, fieldsOf, valuesOf, toStored, ...kind } = mapping
  const { put, remove } = operations.configs[`${config}s`]

  const objectOf = (state: State, row: ConfigRow): KubernetesObject => {
    const stored = storedDocument(row)
    const { name, labels } = row.spec
    const named = namedMetadata((stored.metadata ?? {}) as Partial<Metadata>, {
      name: objectNameOf(row),
      namespace: namespaceOf(name),
      labels,
    })
    const object = {
      apiVersion: 'v1',
      kind: kind.kind,
      metadata: withOutput(state, named, row, kind.plural),
      ...(row.spec.immutable ? { immutable: true } : {}),
      ...fieldsOf(row, stored),
    }
    return Object.assign(object, { [ROW]: row })
  }

  const write = async ({ request, document, before, lock }: WriteInput): Promise<void> => {
    const { name, namespace = DEFAULT_NAMESPACE, labels = {} } = document.metadata
    const state = gateway.state()
    const row = findConfig(state, inNamespace(namespace, name), config)
    const rowName = row?.spec.name ?? freeName(state, inNamespace(namespace, name), config)
    const stored = await toStored(document, rowName, row)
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
      manifest: manifestOf(stored),
    })
  }

  return {
    ...kind,
    isHiddenFrom: (caller, { name, namespace = DEFAULT_NAMESPACE }) =>
      isConfigHiddenFrom(caller, inNamespace(namespace, name)),
    list: (state, namespace) =>
      CONFIG_KIND.list(state, namespace)
        .filter(row => isVisible(row, config))
        .map(row => objectOf(state, row)),
    get(state, namespace, name) {
      const row = findConfig(state, inNamespace(namespace, name), config)
      return row === null || !isVisible(row, config) ? null : objectOf(state, row)
    },
    changes: (state, entry) =>
      changesOfRows(entry, 'object', row =>
        CONFIG_KIND.is(row) && isVisible(row, config) ? objectOf(state, row) : null,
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

/** A config that was deleted while pods still use it remains for those pods only, and is hidden from clients. */
const isVisible = ({ spec, isRemoved }: ConfigRow, kind: ConfigKind): boolean =>
  configKind(spec) === kind && isRemoved === undefined

/**
 * The object's name: the row's name without the namespace, and without the suffix that separates a ConfigMap from a
 * Secret of the same name.
 */
const objectNameOf = ({ spec }: ConfigRow): string => {
  const name = bareName(spec.name)
  const suffix = withKind('', configKind(spec))
  return name.endsWith(suffix) ? name.slice(0, -suffix.length) : name
}

const freeName = (state: State, name: string, kind: ConfigKind): string =>
  findConfig(state, name) === null ? name : withKind(name, kind)
