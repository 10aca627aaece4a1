/** Objects that Tutti only keeps for the clients of an API: the document is the whole of them. */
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

type KeptObject = {
  /** `ingresses`: a name is unique among the objects of one kind. */
  readonly kind: string
  /** With its namespace. */
  readonly name: string
}

export type StoredInput = KeptObject &
  Omit<Stored, 'type'> & {
    readonly labels: Labels
    /** JSON, under the name of its dialect. Absent: the client has none. */
    readonly manifest?: Manifest
    /** As `checkIndex` of the command. */
    readonly lock: number | null
    /** `workload/web`: it goes with that. Absent: as it is. */
    readonly owner?: string
  }

type KeptDocument = StoredInput & { readonly manifest: Manifest }

export const putStored = async (
  deps: OperationDeps,
  call: Call,
  { kind, name: asked, labels, lock, manifest, owner, ...fields }: StoredInput,
): Promise<Written> => {
  const state = await readForWrite(deps, call)
  if (manifest === undefined && protocolLevel(state) < 4)
    throw new Failure('E_VERSION', {
      message: `${kind} without a document of Kubernetes wait until the whole cluster is upgraded`,
      why: 'some nodes run an older version of Tutti, which cannot read them',
      try: 'tutti nodes -o wide',
    })
  const name = ownName(asked, call.caller)
  const former = state.objects.get(`${kind}/${name}`)?.spec
  checkCertificates(call.caller, name, fields.sites, former?.type === 'stored' ? former.sites : [])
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
  { kind, name: asked }: KeptObject,
): Promise<Written> => {
  await readForWrite(deps, call)
  const key = `${kind}/${ownName(asked, call.caller)}`
  return { index: await submit(deps, call, { type: 'object/Remove', key, checkIndex: null }), changed: true }
}

export const objectOperations = (deps: OperationDeps) => ({
  put: operation('change objects', OPERATOR, (call, input: KeptDocument) => putStored(deps, call, input)),
  remove: operation('remove objects', OPERATOR, (call, input: KeptObject) => removeStored(deps, call, input)),
})
