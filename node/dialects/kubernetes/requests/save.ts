/**
 * The write path that create, update and patch share: defaulting, field management, validation, admission, and a write
 * with optimistic locking that is retried on conflicts.
 */
import { DEFAULT_NAMESPACE, isSame, type State } from '../../../../scheduler/index.ts'
import { assertEnforceable, findNewRejections } from '../../../api/manifests/fields.ts'
import { type Json, omitUndefined } from '../../../api/manifests/json.ts'
import { WRITE_TIMEOUT_MS } from '../../../api/operations/operation.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { checkClaimRange } from '../admission/claim-range.ts'
import { checkCounts } from '../admission/counts.ts'
import { reviewObject } from '../admission/protections.ts'
import { trackUpdate } from '../apply/managers.ts'
import {
  alreadyExists,
  asStatus,
  forbidden,
  invalid,
  modified,
  notFound,
  StatusFailure,
} from '../core/errors.ts'
import type { FieldProblem, Kind, KubernetesDeps } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { indexOfVersion, isSameVersion, timeOf } from '../core/row-metadata.ts'
import { createYielder } from '../core/yielder.ts'
import { withSchemaDefaults } from '../schema/defaults.ts'
import { schemaOf } from '../schema/schema.ts'
import { metadataProblems } from '../validation/metadata.ts'
import { invalidValue } from '../validation/problems.ts'
import type { ReadDocument } from './document.ts'
import { factsOf } from './kind-facts.ts'
import type { WriteOptions } from './options.ts'
import { createResponder, type Respond } from './response.ts'
import { withOutputOf, withServerFields } from './server-fields.ts'

/** The limit on attempts when other clients keep writing the object between our read and our write. */
const ATTEMPTS_MAX = 8

export type SaveInput = {
  readonly request: ApiRequest
  readonly options: WriteOptions
  /** Null for a cluster-scoped kind. */
  readonly namespace: string | null
  /** Null if `revise` generates the name, which may collide with an existing one. */
  readonly name: string | null
  /** With `create` the object must not exist, and with `update` it must exist. */
  readonly mode: 'create' | 'update' | 'either'
  /** Computes the desired object from the current one. It is called again after a conflict. */
  revise(before: KubernetesObject | null): ReadDocument | Promise<ReadDocument>
  /** Set if `revise` also computes `managedFields`, as server-side apply does. */
  readonly hasManagers?: boolean
}

/** Throws 404, 409 and 422. */
export type Save = (input: SaveInput) => Promise<Reply>

export const createSave = ({ gateway, clock }: KubernetesDeps, kind: Kind, kinds: readonly Kind[]): Save => {
  const facts = factsOf(kind)

  const read = (namespace: string | null, name: string): KubernetesObject | null =>
    kind.get(gateway.state(), namespace ?? '', name)

  const attempt = async (
    input: SaveInput & { readonly respond: Respond },
    request: ApiRequest,
    current: KubernetesObject | null,
  ): Promise<Reply> => {
    const { namespace, mode, options } = input
    const before = current === null ? null : ((await kind.reveal?.(request, current)) ?? current)
    if (before === null && mode === 'update') throw notFound(kind, input.name!)
    if (before === null) checkNamespace(gateway.state(), kinds, kind, namespace)
    // Each pass over a large object takes long enough to delay a heartbeat.
    const pause = createYielder(clock)
    const { object: desired, warnings: earlier } = await input.revise(before)
    await pause()
    const { name } = desired.metadata
    if (mode === 'create' && read(namespace, name) !== null) throw alreadyExists(kind, name)
    if (before !== null) checkVersion(kind, facts.isUpdatedWithVersion, desired, before)
    const schema = await schemaOf(kind)
    const filled = withSchemaDefaults(desired as Json, schema) as KubernetesObject
    const whole = kind.withDefaults?.(filled, before) ?? filled
    const complete = withServerFields(whole, before, facts.hasGeneration)
    await pause()
    const writer = { name: options.manager, time: timeOf(clock.wallMs()) }
    const final =
      schema === null || input.hasManagers ? complete : trackUpdate(before, complete, schema, writer)
    await pause()
    const metadata = { ...final.metadata, ...omitUndefined({ uid: desired.metadata.uid }) }
    const problems = [
      ...metadataProblems(kind, { ...final, metadata }, before),
      ...newProblems(kind, final, before),
    ]
    if (problems.length > 0) throw invalid(kind, name, problems)
    const ignored = await checkProtections(kind, final, before).catch(asStatus(kind, name))

    const respond = (object: KubernetesObject, more: readonly string[]): Reply =>
      input.respond(object, {
        status: before === null ? 201 : 200,
        warnings: [...earlier, ...ignored, ...more],
      })
    const lock = before === null ? 0 : indexOfVersion(before.metadata.resourceVersion!)
    const { isDryRun } = options
    const preview = () =>
      withOutputOf(final, before, { uid: crypto.randomUUID(), creationTimestamp: timeOf(clock.wallMs()) })
    if (before !== null && isFinalized(final)) {
      const how = { graceSeconds: null, propagation: 'Background', isDryRun } as const
      await kind.remove?.({ request, object: before, ...how })
      return respond(preview(), [])
    }
    if (before !== null && isSame(final, withServerFields(before, before, facts.hasGeneration))) {
      // The write looks like a no-op, but the local state may be stale. Confirm with a linearizable read.
      await gateway.read('linear', WRITE_TIMEOUT_MS)
      if (read(namespace, name)?.metadata.resourceVersion === before.metadata.resourceVersion)
        return respond(before, [])
      throw new Failure('E_CONFLICT', `${name} was modified concurrently`)
    }
    checkClaimRange(gateway.state(), kind, { before, after: final })
    checkCounts(gateway.state(), kinds, kind, { before, after: final })
    const warnings = await kind.put!({ request, document: final, before, lock, isDryRun }).catch(
      asStatus(kind, name),
    )
    const after = isDryRun ? null : read(namespace, name)
    return respond(after === null ? preview() : ((await kind.reveal?.(request, after)) ?? after), warnings)
  }

  return async input => {
    const { request, namespace, name } = input
    const respond = createResponder(request, kind, { clock })
    const current = () => (name === null ? null : read(namespace, name))
    let before = current()
    for (let count = 1; ; count++) {
      // Each attempt is a separate write, and needs its own request id.
      const own = count === 1 ? request : { ...request, requestId: `${request.requestId}.${count}` }
      try {
        return await attempt({ ...input, respond }, own, before)
      } catch (thrown) {
        if (!isConflict(thrown)) throw thrown
        const now = current()
        // The object is unchanged, so the conflict has another cause, such as the object being in use.
        if (now?.metadata.resourceVersion === before?.metadata.resourceVersion) throw thrown
        if (count === ATTEMPTS_MAX) throw modified(kind, name ?? '')
        before = now
      }
    }
  }
}

/**
 * Namespace lifecycle admission: a new object requires a namespace that exists and is not terminating. Throws 403 and
 * 404.
 */
const checkNamespace = (state: State, kinds: readonly Kind[], kind: Kind, namespace: string | null): void => {
  if (!kind.isNamespaced || namespace === null || namespace === DEFAULT_NAMESPACE) return
  const namespaces = kinds.find(({ group, plural }) => group === '' && plural === 'namespaces')!
  const object = namespaces.get(state, '', namespace)
  if (object === null) throw notFound(namespaces, namespace)
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`
  if (object.metadata.deletionTimestamp !== undefined) throw forbidden(kind, '', why)
}

/** Whether an error is a conflict from the state, which may be retried. A StatusFailure is final. */
const isConflict = (thrown: unknown): boolean =>
  thrown instanceof Failure && thrown.code === 'E_CONFLICT' && !(thrown instanceof StatusFailure)

/**
 * Validates the object, but ignores errors that it already had (validation ratcheting). Other APIs create workloads
 * that are invalid in Kubernetes, such as a command without an image, and a client must still be able to change their
 * other fields.
 */
const newProblems = (
  { problemsOf }: Kind,
  desired: KubernetesObject,
  before: KubernetesObject | null,
): readonly FieldProblem[] => {
  const problems = problemsOf?.(desired, before) ?? []
  if (problems.length === 0 || before === null) return problems
  const old = problemsOf!(before, before)
  return problems.filter(problem => !old.some(each => isSame(each, problem)))
}

/**
 * Rejects new security settings that Tutti cannot enforce. Returns warnings for harmless settings, and for unenforced
 * ones that an earlier version stored.
 */
const checkProtections = async (
  { kind }: Kind,
  desired: KubernetesObject,
  before: KubernetesObject | null,
): Promise<readonly string[]> => {
  const { warnings, rejections } = reviewObject(kind, desired)
  const readStored = () => (before === null ? [] : reviewObject(kind, before).rejections)
  assertEnforceable({ rejections: findNewRejections(rejections, readStored) })
  return [...rejections, ...warnings]
}

/** Whether the object is marked for deletion, and has no finalizers and no grace period left. */
const isFinalized = ({ metadata }: KubernetesObject): boolean =>
  metadata.deletionTimestamp !== undefined &&
  (metadata.finalizers ?? []).length === 0 &&
  (metadata.deletionGracePeriodSeconds ?? 0) === 0

/**
 * Optimistic concurrency control: a `resourceVersion` that the client sent must match the current object's. Throws 409
 * and 422.
 */
const checkVersion = (
  kind: Kind,
  isVersionNeeded: boolean,
  { metadata: { resourceVersion = '' } }: KubernetesObject,
  { metadata: before }: KubernetesObject,
): void => {
  // The resourceVersion 0 matches any version, as in kube-apiserver.
  const sent = resourceVersion === '0' ? '' : resourceVersion
  if (sent === '' && isVersionNeeded)
    throw invalid({ ...kind, kind: kind.plural }, before.name, [
      invalidValue('metadata.resourceVersion', 0, 'must be specified for an update'),
    ])
  if (sent !== '' && !isSameVersion(sent, before.resourceVersion!)) throw modified(kind, before.name)
}
