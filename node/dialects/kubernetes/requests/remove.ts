/** Removing one object, or all that a list would show, with what belongs to them. */

import { omitUnset } from '../../../api/manifests/json.ts'
import { WRITE_TIMEOUT_MS } from '../../../api/operations/operation.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Handler } from '../../../api/requests/route.ts'
import { bytesOf, mapIn } from '../bodies/body.ts'
import type { KubernetesDeps } from '../core/deps.ts'
import { badRequest, conflict } from '../core/errors.ts'
import { apiVersionOf, type Kind, kindNames, type RemoveInput } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'
import { isSameVersion } from '../core/row-metadata.ts'
import { createYielder } from '../core/yielder.ts'
import { schemaOf } from '../schema/schema.ts'
import { TypeMismatch, typed } from '../validation/decode.ts'
import { invalidValue, notSupported, problemsIn } from '../validation/problems.ts'
import { factsOf } from './kind-facts.ts'
import { existing, namespaceOfRequest } from './namespace.ts'
import { dryRunProblems, invalidOptions } from './options.ts'
import { readList } from './reading/list.ts'
import { listOptionsOf } from './reading/options.ts'
import { createRemover } from './remover.ts'

type RemoveOptions = Pick<RemoveInput, 'graceSeconds' | 'propagation' | 'isDryRun'> & {
  /** What the object must be. Absent: any. */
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
const removeOptionsOf = async (request: ApiRequest): Promise<RemoveOptions> => {
  const bytes = await bytesOf(request)
  const sent: Sent = bytes.byteLength > 0 ? await inBody(request, bytes) : inQuery(request)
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
    // The original server takes negative values for one second.
    graceSeconds: gracePeriodSeconds == null ? null : gracePeriodSeconds < 0 ? 1 : gracePeriodSeconds,
    propagation: propagation ?? (orphanDependents === true ? 'Orphan' : 'Background'),
    isDryRun: (dryRun ?? []).length > 0,
    preconditions: omitUnset({ uid, resourceVersion }),
  }
}

const inBody = async (request: ApiRequest, bytes: Buffer): Promise<Sent> => {
  const map = await mapIn(request, bytes, NAMES)
  const { kind = NAMES.kind, apiVersion = 'v1' } = map
  if (kind !== NAMES.kind) throw badRequest(`no kind "${kind}" is registered for version "${apiVersion}"`)
  try {
    return typed(map, (await schemaOf(NAMES))!).document
  } catch (thrown) {
    throw thrown instanceof TypeMismatch ? badRequest(thrown.message) : thrown
  }
}

const inQuery = ({ query, parameters }: ApiRequest): Sent => {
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
  const misfit = (word: string, asked: string, present: string | undefined, reason: string): Error => {
    const why = `the ${word} in the precondition (${asked}) does not match the ${word} in record (${present}). The object might have been ${reason}`
    return conflict({ ...kind, plural: kind.kind }, metadata.name, why)
  }
  if (uid !== undefined && uid !== metadata.uid)
    throw misfit('UID', uid, metadata.uid, 'deleted and then recreated')
  if (resourceVersion !== undefined && !isSameVersion(resourceVersion, metadata.resourceVersion!))
    throw misfit('ResourceVersion', resourceVersion, metadata.resourceVersion, 'modified')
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
      const options = await removeOptionsOf(request)
      const object = existing(await gateway.read('linear', WRITE_TIMEOUT_MS), kind, namespace, params.name!)
      checkPreconditions(kind, object, options)
      await remover(request, options)(kind, object)
      const { uid = '', ...metadata } = object.metadata
      const { name } = metadata
      const present = options.isDryRun ? null : kind.get(gateway.state(), namespace ?? '', name)
      // Another one may have its name already.
      const isSame = present?.metadata.uid === object.metadata.uid
      // It is the cluster's own, and stays. Without the uid, clients take it for another one and don't wait for its end.
      const isBack = isSame && present?.metadata.deletionTimestamp === undefined
      const left = isSame && !isBack ? present : null
      if (left !== null || factsOf(kind).isShownWhenRemoved)
        return json(left ?? (isBack ? { ...object, metadata } : object))
      const details = { name, kind: kind.plural, ...omitUnset({ uid: !isBack && uid, group: kind.group }) }
      return json({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details })
    },
    async all(request, params) {
      const namespace = namespaceOfRequest(request, kind, params)
      const selected = listOptionsOf(request, kind)
      const options = await removeOptionsOf(request)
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
