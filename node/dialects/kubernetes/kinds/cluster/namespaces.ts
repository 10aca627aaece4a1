/**
 * The Namespace kind. A namespace exists once a client creates it, or implicitly as soon as it contains anything.
 * Deleting it deletes its contents, and it is `Terminating` until its last pod has stopped.
 */
import { DEFAULT_NAMESPACE, type State } from '../../../../../scheduler/index.ts'
import { isUsed, namespaceKey, namespacesOf } from '../../../../api/operations/namespaces.ts'
import { forbidden } from '../../core/errors.ts'
import { type Kind, type KubernetesDeps, kindNames, type WriteInput } from '../../core/kind.ts'
import { defineRows, type KubernetesObject, manifestOf } from '../../core/object.ts'
import { timeOf } from '../../core/row-metadata.ts'
import { builtInObject } from '../../stored/built-in.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { LEASE_NAMESPACE } from './nodes/leases.ts'

const NAMES = kindNames('v1', 'Namespace', { shortNames: ['ns'], isNamespaced: false })
const ROWS = defineRows(NAMES.plural)

/** The namespaces that always exist and cannot be deleted. Clients identify a cluster by the `uid` of `kube-system`. */
const SYSTEM_NAMESPACES: ReadonlySet<string> = new Set([
  DEFAULT_NAMESPACE,
  LEASE_NAMESPACE,
  'kube-public',
  'kube-system',
])

export const hasNamespace = (state: State, name: string): boolean =>
  SYSTEM_NAMESPACES.has(name) || state.objects.has(namespaceKey(name)) || isUsed(state, name)

/** Lists the system namespaces, and all created and implicit ones. */
export const namespaceNames = (state: State): readonly string[] => [
  ...new Set([...SYSTEM_NAMESPACES, ...namespacesOf(state).map(({ name }) => name)]),
]

/** Whether the namespace and its contents are being deleted. */
export const isTerminating = (state: State, name: string): boolean =>
  ROWS.read(state, name)?.metadata?.deletionTimestamp !== undefined

/** The object for an implicit namespace, which no client has created. */
const impliedObject = (state: State, name: string): KubernetesObject =>
  builtInObject(state, NAMES, {
    metadata: { name, labels: { 'kubernetes.io/metadata.name': name } },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  })

export const namespaceKind = (deps: KubernetesDeps): Kind => {
  const { gateway, operations, clock } = deps
  const stored = storedKind(deps, {
    ...NAMES,
    columns: [{ name: 'Status', cell: ({ status }) => (status as { readonly phase: string }).phase }],
    statusOf: ({ metadata }) => ({ phase: metadata.deletionTimestamp ? 'Terminating' : 'Active' }),
    write: operations.namespaces.put.run,
  })
  /** An implicit namespace has no row to lock, so its first write is a create. */
  const put = (input: WriteInput): Promise<readonly string[]> => {
    const isStored = gateway.state().objects.has(namespaceKey(input.document.metadata.name))
    return stored.put!(isStored ? input : { ...input, lock: 0 })
  }
  const get = (state: State, name: string): KubernetesObject =>
    stored.get(state, '', name) ?? impliedObject(state, name)
  return {
    ...stored,
    put,
    access: { read: operations.namespaces.list.access, write: operations.namespaces.put.access },
    withDefaults: document => ({
      ...document,
      metadata: {
        ...document.metadata,
        labels: { ...document.metadata.labels, 'kubernetes.io/metadata.name': document.metadata.name },
      },
      spec: { finalizers: ['kubernetes'] },
    }),
    list: state => namespaceNames(state).map(name => get(state, name)),
    get: (state, _, name) => (hasNamespace(state, name) ? get(state, name) : null),
    async remove({ request, object, isDryRun }) {
      const { name } = object.metadata
      if (SYSTEM_NAMESPACES.has(name)) throw forbidden(NAMES, name, 'this namespace may not be deleted')
      if (isDryRun) return
      if (isTerminating(gateway.state(), name))
        return void (await operations.namespaces.remove.run(request, { name }))
      const metadata = { ...object.metadata, deletionTimestamp: timeOf(clock.wallMs()) }
      const mark = { labels: metadata.labels ?? {}, manifest: manifestOf({ ...object, metadata }) }
      await operations.namespaces.remove.run(request, { name, mark })
    },
  }
}
