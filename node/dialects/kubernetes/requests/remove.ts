/** The handlers for delete and deletecollection. */

import { omitUnset } from '../../../api/manifests/json.ts'
import { WRITE_TIMEOUT_MS } from '../../../api/operations/operation.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler } from '../../../api/requests/route.ts'
import { decodeMap, readBody } from '../bodies/body.ts'
import { badRequest, conflict } from '../core/errors.ts'
import { apiVersionOf, type Kind, type KubernetesDeps, kindNames, type RemoveInput } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { isSameVersion } from '../core/row-metadata.ts'
import { createYielder } from '../core/yielder.ts'
import { schemaOf } from '../schema/schema.ts'
import { decodeTyped, TypeMismatch } from '../validation/decode.ts'
import { invalidValue, notSupported, problemsIn } from '../validation/problems.ts'
import { factsOf } from './kind-facts.ts'
import { existing, namespaceOfRequest } from './namespace.ts'
import { dryRunProblems, invalidOptions } from './options.ts'
import { readList } from './reading/list.ts'
import { parseListOptions } from './reading/options.ts'
import { createRemover } from './remover.ts'

type RemoveOptions = Pick<RemoveInput, 'graceSeconds' | 'propagation' | 'isDryRun'> & {
  /** The uid and resourceVersion that the object must have. An absent field is not checked. */
  readonly preconditions: { readonly uid?: string; readonly resourceVersion?: string }
}

const NAMES = kindNames('v1', 'DeleteOptions', { plural: '', isNamespaced: false })
const PROPAGATIONS = ['Foreground', 'Background', 'Orphan'] as const

type Sent = {
  readonly gracePeriodSeconds?: number | null
  readonly propagationPolicy?: string | null
  readonly orphanDependents?: boolean | null
  readonly preconditions?: { readonly uid?: string | null; readonly resourceVersion?: string | null } | null
  readonly dryRun?: readonly string[] | null
}

/** Throws 400, 413, 415 and 422. */
const parseOptions = async (request: ApiRequest): Promise<RemoveOptions> => {
  const bytes = await readBody(request)
  const sent: Sent = bytes.byteLength > 0 ? await parseBody(request, bytes) : parseQuery(request)
  const { gracePeriodSeconds, propagationPolicy, orphanDependents, preconditions, dryRun } = sent
  const propagation = PROPAGATIONS.find(name => name === propagationPolicy)
  const isTwice = orphanDependents != null && propagationPolicy != null
  const why = 'orphanDependents and deletionPropagation cannot be both set'
  const problems = problemsIn(
    isTwice && invalidValue('propagationPolicy', propagationPolicy, why),
    propagationPolicy != null &&
      propagation === undefined &&
      notSupported('propagationPolicy', propagationPolicy, [...PROPAGATIONS, 'nil']),
    dryRunProblems(dryRun ?? []),
  )
  if (problems.length > 0) throw invalidOptions('DeleteOptions', problems)
  const { uid, resourceVersion } = preconditions ?? {}
  return {
    // kube-apiserver treats a negative grace period as one second.
    graceSeconds: gracePeriodSeconds == null ? null : gracePeriodSeconds < 0 ? 1 : gracePeriodSeconds,
    propagation: propagation ?? (orphanDependents === true ? 'Orphan' : 'Background'),
    isDryRun: (dryRun ?? []).length > 0,
    preconditions: omitUnset({ uid, resourceVersion }),
  }
}

const parseBody = async (request: ApiRequest, bytes: Buffer): Promise<Sent> => {
  const map = await decodeMap(request, bytes, NAMES)
  const { kind = NAMES.kind, apiVersion = 'v1' } = map
  if (kind !== NAMES.kind) throw badRequest(`no kind "${kind}" is registered for version "${apiVersion}"`)
  try {
    return decodeTyped(map, (await schemaOf(NAMES))!).document
  } catch (thrown) {
    throw thrown instanceof TypeMismatch ? badRequest(thrown.message) : thrown
  }
}

const parseQuery = ({ query, parameters }: ApiRequest): Sent => {
  const { gracePeriodSeconds: grace, propagationPolicy, orphanDependents } = query
  if (grace !== undefined && !/^-?\d{1,15}$/.test(grace))
    throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(grace)}: invalid syntax`)
  return {
    gracePeriodSeconds: grace === undefined ? null : Number(grace),
    propagationPolicy: propagationPolicy ?? null,
    orphanDependents: orphanDependents === undefined ? null : orphanDependents === 'true',
    dryRun: parameters.dryRun ?? [],
  }
}

/** Throws 409. */
const checkPreconditions = (
  kind: Kind,
  { metadata }: KubernetesObject,
  { preconditions: { uid, resourceVersion } }: RemoveOptions,
): void => {
  const mismatch = (field: string, expected: string, current: string | undefined, reason: string): Error => {
    const why = `the ${field} in the precondition (${expected}) does not match the ${field} in record (${current}). The object might have been ${reason}`
    return conflict({ ...kind, plural: kind.kind }, metadata.name, why)
  }
  if (uid !== undefined && uid !== metadata.uid)
    throw mismatch('UID', uid, metadata.uid, 'deleted and then recreated')
  if (resourceVersion !== undefined && !isSameVersion(resourceVersion, metadata.resourceVersion!))
    throw mismatch('ResourceVersion', resourceVersion, metadata.resourceVersion, 'modified')
}

export const removeHandlers = (
  deps: KubernetesDeps,
  kind: Kind,
  kinds: readonly Kind[],
): { readonly one: Handler; readonly all: Handler } => {
  const { gateway, clock } = deps
  const remover = createRemover(deps, kinds)

  return {
    async one(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const options = await parseOptions(request)
      const object = existing(await gateway.read('linear', WRITE_TIMEOUT_MS), kind, namespace, params.name!)
      checkPreconditions(kind, object, options)
      await remover(request, options)(kind, object)
      const { uid = '', ...metadata } = object.metadata
      const { name } = metadata
      const current = options.isDryRun ? null : kind.get(gateway.state(), namespace ?? '', name)
      // A new object may already have taken the name.
      const isSame = current?.metadata.uid === object.metadata.uid
      // A built-in object remains after its deletion. The response omits its uid, so that clients treat it as a new
      // object and do not wait for it to disappear.
      const isBuiltIn = isSame && current?.metadata.deletionTimestamp === undefined
      const left = isSame && !isBuiltIn ? current : null
      if (left !== null || factsOf(kind).isReturnedOnDelete)
        return json(left ?? (isBuiltIn ? { ...object, metadata } : object))
      const details = { name, kind: kind.plural, ...omitUnset({ uid: !isBuiltIn && uid, group: kind.group }) }
      return json({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details })
    },
    async all(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const selected = parseListOptions(request, kind)
      const options = await parseOptions(request)
      await gateway.read('linear', WRITE_TIMEOUT_MS)
      const { signal } = request
      const pace = createYielder(clock)
      const { objects: items } = await readList(deps, { kind, namespace, options: selected, signal, pace })
      const remove = remover(request, options)
      for (const object of items) {
        checkPreconditions(kind, object, options)
        await remove(kind, object)
      }
      const metadata = { resourceVersion: String(gateway.state().index) }
      return json({ kind: `${kind.kind}List`, apiVersion: apiVersionOf(kind), metadata, items })
    },
  }
}
