/** Writes one object: the rules for every kind, the lock, and the answer. */
import { DEFAULT_NAMESPACE, isSame, type State } from '../../../../scheduler/index.ts'
import { assertEnforceable, findNewRejections } from '../../../api/manifests/fields.ts'
import { isMap, type Json, omitUndefined } from '../../../api/manifests/json.ts'
import { WRITE_TIMEOUT_MS } from '../../../api/operations/operation.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { checkClaimRange } from '../admission/claim-range.ts'
import { checkCounts } from '../admission/counts.ts'
import { reviewObject } from '../admission/protections.ts'
import { trackUpdate } from '../apply/managers.ts'
import type { KubernetesDeps } from '../core/deps.ts'
import {
  alreadyExists,
  asStatus,
  forbidden,
  invalid,
  modified,
  notFound,
  StatusFailure,
} from '../core/errors.ts'
import type { FieldProblem, Kind } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { indexOfVersion, isSameVersion, timeOf } from '../core/row-metadata.ts'
import { createYielder } from '../core/yielder.ts'
import { type Schema, schemaOf } from '../schema/schema.ts'
import { metadataProblems } from '../validation/metadata.ts'
import { invalidValue } from '../validation/problems.ts'
import type { ReadDocument } from './document.ts'
import { factsOf } from './kind-facts.ts'
import type { WriteOptions } from './options.ts'
import { type Answer, answerTo } from './response.ts'
import { withOutputOf, withServerFields } from './server-fields.ts'

const withSchemaDefaults = (value: Json, schema: Schema | null): Json => {
  if (schema === null) return value
  if (Array.isArray(value))
    return (value as readonly Json[]).map(item => withSchemaDefaults(item, schema.items))
  if (!isMap(value)) return value
  const parts = Object.entries(value).map(([name, part]) => [
    name,
    withSchemaDefaults(part, schema.properties.get(name) ?? schema.items),
  ])
  const missing = [...schema.properties]
    .filter(([name, part]) => !Object.hasOwn(value, name) && isUseful(part.default))
    .map(([name, part]) => [name, part.default])
  return Object.fromEntries([...parts, ...missing])
}

/** Empty values only say that the original server never leaves the field out. */
const isUseful = (value: Json | undefined): boolean =>
  typeof value === 'string' || typeof value === 'number' ? Boolean(value) : value === true

/** Writes of others between reading the object and writing it. */
const ATTEMPTS_MAX = 8

export type SaveInput = {
  readonly request: ApiRequest
  readonly options: WriteOptions
  /** Null: the kind has none. */
  readonly namespace: string | null
  /** Null: `revise` gives the object a name that may be taken. */
  readonly name: string | null
  /** `create`: it must not exist. `update`: it must. */
  readonly way: 'create' | 'update' | 'either'
  /** The object that the client wants, from the one that clients read now. Called again when another write came first. */
  revise(before: KubernetesObject | null): ReadDocument | Promise<ReadDocument>
  /** `revise` gives the managers of the fields too. */
  readonly hasManagers?: boolean
}

/** Throws 404, 409 and 422. */
export type Save = (input: SaveInput) => Promise<Reply>

export const createSave = ({ gateway, clock }: KubernetesDeps, kind: Kind, kinds: readonly Kind[]): Save => {
  const facts = factsOf(kind)

  const read = (namespace: string | null, name: string): KubernetesObject | null =>
    kind.get(gateway.state(), namespace ?? '', name)

  const attempt = async (
    input: SaveInput & { readonly answer: Answer },
    request: ApiRequest,
    present: KubernetesObject | null,
  ): Promise<Reply> => {
    const { namespace, way, options } = input
    const before = present === null ? null : ((await kind.reveal?.(request, present)) ?? present)
    if (before === null && way === 'update') throw notFound(kind, input.name!)
    if (before === null) checkNamespace(gateway.state(), kinds, kind, namespace)
    // Each pass over a large object takes long enough to delay a heartbeat.
    const pause = createYielder(clock)
    const { object: wanted, warnings: earlier } = await input.revise(before)
    await pause()
    const { name } = wanted.metadata
    if (way === 'create' && read(namespace, name) !== null) throw alreadyExists(kind, name)
    if (before !== null) checkVersion(kind, facts.isUpdatedWithVersion, wanted, before)
    const schema = await schemaOf(kind)
    const filled = withSchemaDefaults(wanted as Json, schema) as KubernetesObject
    const whole = kind.withDefaults?.(filled, before) ?? filled
    const complete = withServerFields(whole, before, facts.hasGeneration)
    await pause()
    const writer = { name: options.manager, time: timeOf(clock.wallMs()) }
    const final =
      schema === null || input.hasManagers ? complete : trackUpdate(before, complete, schema, writer)
    await pause()
    const metadata = { ...final.metadata, ...omitUndefined({ uid: wanted.metadata.uid }) }
    const problems = [
      ...metadataProblems(kind, { ...final, metadata }, before),
      ...newProblems(kind, final, before),
    ]
    if (problems.length > 0) throw invalid(kind, name, problems)
    const ignored = await checkProtections(kind, final, before).catch(asStatus(kind, name))

    const answer = (object: KubernetesObject, more: readonly string[]): Reply =>
      input.answer(object, {
        status: before === null ? 201 : 200,
        warnings: [...earlier, ...ignored, ...more],
      })
    const lock = before === null ? 0 : indexOfVersion(before.metadata.resourceVersion!)
    const { isDryRun } = options
    const shown = () =>
      withOutputOf(final, before, { uid: crypto.randomUUID(), creationTimestamp: timeOf(clock.wallMs()) })
    if (before !== null && isGone(final)) {
      const how = { graceSeconds: null, propagation: 'Background', isDryRun } as const
      await kind.remove?.({ request, object: before, ...how })
      return answer(shown(), [])
    }
    if (before !== null && isSame(final, withServerFields(before, before, facts.hasGeneration))) {
      // The object of an old state may hide that there is something to change.
      await gateway.read('linear', WRITE_TIMEOUT_MS)
      if (read(namespace, name)?.metadata.resourceVersion === before.metadata.resourceVersion)
        return answer(before, [])
      throw new Failure('E_CONFLICT', `${name} was changed meanwhile`)
    }
    checkClaimRange(gateway.state(), kind, { before, after: final })
    checkCounts(gateway.state(), kinds, kind, { before, after: final })
    const warnings = await kind.put!({ request, document: final, before, lock, isDryRun }).catch(
      asStatus(kind, name),
    )
    const after = isDryRun ? null : read(namespace, name)
    return answer(after === null ? shown() : ((await kind.reveal?.(request, after)) ?? after), warnings)
  }

  return async input => {
    const { request, namespace, name } = input
    const answer = answerTo(request, kind, { clock })
    const present = () => (name === null ? null : read(namespace, name))
    let before = present()
    for (let count = 1; ; count++) {
      // Each attempt is another write.
      const requestId = count === 1 ? request.requestId : `${request.requestId}.${count}`
      try {
        return await attempt({ ...input, answer }, { ...request, requestId }, before)
      } catch (thrown) {
        if (!isConflict(thrown)) throw thrown
        const now = present()
        // Then it has another reason, such as an object that is in use.
        if (now?.metadata.resourceVersion === before?.metadata.resourceVersion) throw thrown
        if (count === ATTEMPTS_MAX) throw modified(kind, name ?? '')
        before = now
      }
    }
  }
}

/** New objects need a namespace that exists and stays. Throws 403 and 404. */
const checkNamespace = (state: State, kinds: readonly Kind[], kind: Kind, namespace: string | null): void => {
  if (!kind.isNamespaced || namespace === null || namespace === DEFAULT_NAMESPACE) return
  const namespaces = kinds.find(({ group, plural }) => group === '' && plural === 'namespaces')!
  const object = namespaces.get(state, '', namespace)
  if (object === null) throw notFound(namespaces, namespace)
  const why = `unable to create new content in namespace ${namespace} because it is being terminated`
  if (object.metadata.deletionTimestamp !== undefined) throw forbidden(kind, '', why)
}

/** Not one that is for the client already. */
const isConflict = (thrown: unknown): boolean =>
  thrown instanceof Failure && thrown.code === 'E_CONFLICT' && !(thrown instanceof StatusFailure)

/**
 * Without those that the object has already: other APIs make workloads that this one cannot describe, such as a command without an image.
 * Whoever changes another field must not answer for them.
 */
const newProblems = (
  { problemsOf }: Kind,
  wanted: KubernetesObject,
  before: KubernetesObject | null,
): readonly FieldProblem[] => {
  const problems = problemsOf?.(wanted, before) ?? []
  if (problems.length === 0 || before === null) return problems
  const old = problemsOf!(before, before)
  return problems.filter(problem => !old.some(each => isSame(each, problem)))
}

/** Rejects new protective settings. Returns warnings for harmless ones, and for protective ones that an earlier version stored. */
const checkProtections = async (
  { kind }: Kind,
  wanted: KubernetesObject,
  before: KubernetesObject | null,
): Promise<readonly string[]> => {
  const { warnings, rejections } = reviewObject(kind, wanted)
  const readStored = () => (before === null ? [] : reviewObject(kind, before).rejections)
  assertEnforceable({ rejections: findNewRejections(rejections, readStored) })
  return [...rejections, ...warnings]
}

/** It was removed, and the last one that had to agree has done so. */
const isGone = ({ metadata }: KubernetesObject): boolean =>
  metadata.deletionTimestamp !== undefined &&
  (metadata.finalizers ?? []).length === 0 &&
  (metadata.deletionGracePeriodSeconds ?? 0) === 0

/** The client's `resourceVersion` must be that of the object that it read. */
const checkVersion = (
  kind: Kind,
  isVersionNeeded: boolean,
  { metadata: { resourceVersion = '' } }: KubernetesObject,
  { metadata: before }: KubernetesObject,
): void => {
  // Zero means any, as in the original server.
  const sent = resourceVersion === '0' ? '' : resourceVersion
  if (sent === '' && isVersionNeeded)
    throw invalid({ ...kind, kind: kind.plural }, before.name, [
      invalidValue('metadata.resourceVersion', 0, 'must be specified for an update'),
    ])
  if (sent !== '' && !isSameVersion(sent, before.resourceVersion!)) throw modified(kind, before.name)
}
