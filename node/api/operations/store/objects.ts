/**
 * Operations on generic stored objects: documents that Tutti stores for the clients of an API, such as Kubernetes
 * Ingresses.
 */
import { type Labels, type Manifest, protocolLevel, type Stored } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { omitUndefined } from '../../manifests/json.ts'
import { ownName } from '../../requests/access.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  type Written,
} from '../operation.ts'
import { checkCertificates } from '../tenancy/cluster-configs.ts'

type ObjectRef = {
  /** The kind, such as `ingresses`. Names are unique within a kind. */
  readonly kind: string
  /** The name, including its namespace. */
  readonly name: string
}

export type StoredInput = ObjectRef &
  Omit<Stored, 'type'> & {
    readonly labels: Labels
    /** The client's JSON document, with the name of its dialect. Absent if the client has none. */
    readonly manifest?: Manifest
    /** An optimistic lock, used as the command's `checkIndex`. */
    readonly lock: number | null
    /**
     * The owner's key, such as `workload/web`. The object is removed with its owner. If absent, the owner is unchanged.
     */
    readonly owner?: string
  }

type DocumentInput = StoredInput & { readonly manifest: Manifest }

export const putStored = async (
  deps: OperationDeps,
  call: Call,
  { kind, name: given, labels, lock, manifest, owner, ...fields }: StoredInput,
): Promise<Written> => {
  const state = await readForWrite(deps, call)
  if (manifest === undefined && protocolLevel(state) < 4)
    throw new Failure('E_VERSION', {
      message: `${kind} without a document of Kubernetes wait until the whole cluster is upgraded`,
      why: 'some nodes run an older version of Tutti, which cannot read them',
      try: 'tutti nodes -o wide',
    })
  const name = ownName(given, call.caller)
  const previous = state.objects.get(`${kind}/${name}`)?.spec
  checkCertificates(call.caller, name, fields.sites, previous?.type === 'stored' ? previous.sites : [])
  const labelled = Object.keys(labels).length > 0 ? { labels } : {}
  const spec = { type: 'stored', kind, name, ...labelled, ...omitUndefined(fields) } as const
  const index = await submit(deps, call, {
    type: 'object/Put',
    spec,
    checkIndex: lock,
    ...omitUndefined({ manifest, owner }),
  })
  return {
    index,
    changed: (deps.gateway.state().objects.get(`${kind}/${name}`)?.modifiedIndex ?? index) >= index,
  }
}

export const removeStored = async (
  deps: OperationDeps,
  call: Call,
  { kind, name: given }: ObjectRef,
): Promise<Written> => {
  await readForWrite(deps, call)
  const key = `${kind}/${ownName(given, call.caller)}`
  return { index: await submit(deps, call, { type: 'object/Remove', key, checkIndex: null }), changed: true }
}

export const objectOperations = (deps: OperationDeps) => ({
  put: operation('change objects', OPERATOR, (call, input: DocumentInput) => putStored(deps, call, input)),
  remove: operation('remove objects', OPERATOR, (call, input: ObjectRef) => removeStored(deps, call, input)),
})
