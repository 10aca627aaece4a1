/**
 * A generic implementation of `Kind` for objects that are stored as the client's document, one row each. Optional hooks
 * add defaults, validation, admission and a status.
 */

import {
  type ClusterObject,
  DEFAULT_NAMESPACE,
  inNamespace,
  isSame,
  type Manifest,
  namespaceOf,
  type State,
} from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, omitUndefined } from '../../../api/manifests/json.ts'
import {
  CLUSTER_OPERATOR,
  CLUSTER_VIEWER,
  OPERATOR,
  VIEWER,
  WRITE_TIMEOUT_MS,
} from '../../../api/operations/operation.ts'
import type { StoredInput } from '../../../api/operations/store/objects.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler } from '../../../api/requests/route.ts'
import { decodeObject, readBody } from '../bodies/body.ts'
import { modified } from '../core/errors.ts'
import {
  apiVersionOf,
  type Column,
  changesOfRows,
  type Kind,
  type KindNames,
  type KubernetesDeps,
  partVerbs,
  type Subresource,
} from '../core/kind.ts'
import { defineRows, type KubernetesObject, type Metadata, manifestOf, writtenIn } from '../core/object.ts'
import { indexOfVersion, isSameVersion, timeOf, withOutput } from '../core/row-metadata.ts'
import { readPatch } from '../patches/patch.ts'
import { existing, namespaceOfRequest } from '../requests/namespace.ts'
import { parseWriteOptions } from '../requests/options.ts'
import { readHandlers } from '../requests/read.ts'
import { createResponder } from '../requests/response.ts'

/**
 * Removes from a status the fields that equal `implied`, the status that the server computed because none was stored. A
 * patch leaves those fields in its result, and they must not be stored.
 */
const withoutImplied = (status: JsonMap, implied: Json = {}): JsonMap =>
  Object.fromEntries(
    Object.entries(status).filter(([name, value]) => !isSame(value, (implied as JsonMap)[name])),
  )

const statusSubresources = (
  deps: KubernetesDeps,
  kind: Kind,
  translate?: StoredKind['translate'],
): readonly Subresource[] => {
  const { gateway, operations, clock } = deps

  const write =
    (
      optionsKind: 'UpdateOptions' | 'PatchOptions',
      read: (request: ApiRequest) => Promise<Revise>,
    ): Handler =>
    async (request, params) => {
      const namespace = namespaceOfRequest(request, kind, params)
      const { isDryRun } = parseWriteOptions(request, optionsKind)
      const respond = createResponder(request, kind, deps)
      const revise = await read(request)
      const before = existing(await gateway.read('linear', WRITE_TIMEOUT_MS), kind, namespace, params.name!)
      const name = rowNameOf(kind, namespace ?? '', params.name!)
      const { metadata, ...revised } = revise(before)
      const written = writtenIn(gateway.state().objects.get(`${kind.plural}/${name}`))
      const implied = written.status === undefined ? before.status : undefined
      const status = withoutImplied((revised.status ?? {}) as JsonMap, implied)
      const { resourceVersion } = (metadata ?? {}) as Partial<Metadata>
      const version = before.metadata.resourceVersion!
      if (resourceVersion && !isSameVersion(resourceVersion, version)) throw modified(kind, params.name!)
      if (isDryRun) return respond({ ...before, status }, { status: 200, warnings: [] })
      await operations.objects.put.run(request, {
        kind: kind.plural,
        name,
        labels: before.metadata.labels ?? {},
        manifest: manifestOf({ ...written, status }),
        ...translate?.(written as JsonMap),
        lock: indexOfVersion(version),
      })
      const after = existing(gateway.state(), kind, namespace, params.name!)
      return respond(after, { status: 200, warnings: [] })
    }

  const update = write('UpdateOptions', async request => {
    const document = await decodeObject(request, await readBody(request), kind)
    return () => document
  })
  const patch = write('PatchOptions', async request => {
    const options = parseWriteOptions(request, 'PatchOptions')
    return readPatch(request, { kind, options, time: timeOf(clock.wallMs()) })
  })
  return partVerbs('status', kind.access, { get: readHandlers(deps, kind).get, update, patch })
}

/** Computes the document whose status is to be written. */
type Revise = (before: KubernetesObject) => JsonMap

export type StoredKind = KindNames & {
  readonly columns?: readonly Column[]
  /** A warning for every write, which explains why the object has no effect. */
  readonly warning?: string
  /** Defaulting and validation beyond the schema, as in `Kind`. */
  readonly withDefaults?: NonNullable<Kind['withDefaults']>
  readonly problemsOf?: NonNullable<Kind['problemsOf']>
  /** Set if the kind has a `status` subresource that clients write. */
  readonly hasStatus?: true
  /** Computes the status, unless a client has written one. */
  statusOf?(object: KubernetesObject, state: State): KubernetesObject['status'] | undefined
  /** Translates the document into the row's fields that the cluster acts on. */
  translate?(document: JsonMap): Meaning
  /** Returns warnings for the client that writes the document. */
  warningsOf?(document: JsonMap, state: State): readonly string[]
  /** Renders object fields that the row holds outside the document. */
  fieldsOf?(row: ClusterObject): JsonMap
  /**
   * The admission hook: throws to reject the document, or calls `write`, which is null in a dry run. By default, every
   * document is admitted.
   */
  admit?(
    deps: KubernetesDeps,
    input: { readonly request: ApiRequest; readonly row: StoredRow; readonly document: JsonMap },
    write: (() => Promise<unknown>) | null,
  ): Promise<void>
  /** Defaults to the operation `objects.put`. */
  write?(request: ApiRequest, row: StoredRow, document: KubernetesObject): Promise<unknown>
}

type Meaning = Pick<StoredRow, 'sites' | 'siteClass' | 'policy'>
type StoredRow = StoredInput & { readonly manifest: Manifest }

/**
 * The name of an object's row. Cluster-scoped objects have no namespace prefix, like the objects of the default
 * namespace.
 */
export const rowNameOf = (kind: KindNames, namespace: string, name: string): string =>
  kind.isNamespaced ? inNamespace(namespace, name) : name

export const storedKind = (deps: KubernetesDeps, stored: StoredKind): Kind => {
  const { gateway, operations } = deps
  const { warning, statusOf, fieldsOf, translate, warningsOf, hasStatus, columns = [], ...others } = stored
  const { write = operations.objects.put.run, admit, ...names } = others
  const { plural, isNamespaced } = names

  const objectOf = (state: State, row: ClusterObject): KubernetesObject => {
    const document = { metadata: metadataIn(row), ...rows.documentOf(row) } as KubernetesObject
    const object = { ...document, ...fieldsOf?.(row), apiVersion: apiVersionOf(names), kind: names.kind }
    const metadata = withOutput(state, document.metadata, row, plural)
    const status = (hasStatus ? document.status : undefined) ?? statusOf?.(object, state)
    return { ...object, metadata, ...omitUndefined({ status }) } as KubernetesObject
  }
  /** The metadata for a row without a Kubernetes document, which a client of another API has written. */
  const metadataIn = ({ spec: { name, labels } }: ClusterObject): Metadata => ({
    name: name.slice(name.indexOf('/') + 1),
    ...(isNamespaced ? { namespace: namespaceOf(name) } : {}),
    ...(labels ? { labels } : {}),
  })
  const rows = defineRows(plural)

  const kind: Kind = {
    ...names,
    columns,
    access: isNamespaced
      ? { read: VIEWER, write: OPERATOR }
      : { read: CLUSTER_VIEWER, write: CLUSTER_OPERATOR },
    *list(state, namespace) {
      for (const row of rows.list(state, namespace)) yield objectOf(state, row)
    },
    get(state, namespace, name) {
      const row = rows.get(state, rowNameOf(names, namespace, name))
      return row === undefined ? null : objectOf(state, row)
    },
    changes: (state, entry) =>
      changesOfRows(entry, 'object', row => (rows.is(row) ? objectOf(state, row) : null)),
    async put({ request, document, lock, isDryRun }) {
      const { name, namespace = DEFAULT_NAMESPACE, labels = {} } = document.metadata
      const rowName = rowNameOf(names, namespace, name)
      // Keep the stored status, which only the `status` subresource changes.
      const status = hasStatus ? rows.read(gateway.state(), rowName)?.status : undefined
      const manifest = manifestOf({ ...document, ...omitUndefined({ status }) })
      const row = { kind: plural, name: rowName, labels, manifest, lock, ...translate?.(document) }
      const save = isDryRun ? null : () => write(request, row, document)
      await (admit === undefined ? save?.() : admit(deps, { request, row, document }, save))
      return [...(warning === undefined ? [] : [warning]), ...(warningsOf?.(document, gateway.state()) ?? [])]
    },
    async remove({ request, object: { metadata }, isDryRun }) {
      const name = rowNameOf(names, metadata.namespace ?? DEFAULT_NAMESPACE, metadata.name)
      // Some kinds also serve implicit objects, which have no row.
      const isStored = gateway.state().objects.has(rows.key(name))
      if (!isDryRun && isStored) await operations.objects.remove.run(request, { kind: plural, name })
    },
  }
  return hasStatus ? { ...kind, subresources: statusSubresources(deps, kind, translate) } : kind
}
