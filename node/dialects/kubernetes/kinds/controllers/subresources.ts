/** The `scale` and `status` subresources of workloads. Each is modeled as a Kind, to reuse the generic handlers. */

import { DEFAULT_NAMESPACE } from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { OPERATOR, VIEWER } from '../../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { trackUpdate } from '../../apply/managers.ts'
import { asStatus, notFound } from '../../core/errors.ts'
import { type Kind, type KubernetesDeps, partVerbs, type Subresource } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { indexOfVersion, timeOf } from '../../core/row-metadata.ts'
import { factsOf } from '../../requests/kind-facts.ts'
import { parseWriteOptions } from '../../requests/options.ts'
import { readHandlers } from '../../requests/read.ts'
import { withServerFields } from '../../requests/server-fields.ts'
import { transactional } from '../../requests/transaction.ts'
import { writeHandlers } from '../../requests/write.ts'
import { schemaOf } from '../../schema/schema.ts'
import { invalidValue } from '../../validation/problems.ts'
import { findWorkload } from '../workloads/workloads.ts'
import { formatSelector, numberOf } from './columns.ts'

const SCALE = { group: 'autoscaling', version: 'v1', kind: 'Scale' } as const

const scaleOf = (object: KubernetesObject): KubernetesObject => {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata
  const selector = mapOf(object as JsonMap, 'spec').selector as JsonMap | undefined
  const isPlain = selector !== undefined && !('matchLabels' in selector) && !('matchExpressions' in selector)
  return {
    kind: SCALE.kind,
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp } as KubernetesObject['metadata'],
    spec: { replicas: numberOf(object, 'spec', 'replicas') },
    status: {
      replicas: numberOf(object, 'status', 'replicas'),
      selector: formatSelector(isPlain ? { matchLabels: selector } : (selector ?? {})),
    },
  }
}

/**
 * Returns the scaled object with the requester as the field manager of `spec.replicas`. Null if the object has no
 * `managedFields` or no schema.
 */
const trackScale = async (
  request: ApiRequest,
  kind: Kind,
  before: KubernetesObject,
  { count, time }: { readonly count: number; readonly time: string },
): Promise<KubernetesObject | null> => {
  const schema = before.metadata.managedFields === undefined ? null : await schemaOf(kind)
  if (schema === null) return null
  const scaled = { ...before, spec: { ...mapOf(before, 'spec'), replicas: count } }
  const { manager } = parseWriteOptions(request, 'UpdateOptions')
  const tracked = trackUpdate(before, scaled, schema, { name: manager, time, subresource: 'scale' })
  return withServerFields(tracked, before, factsOf(kind).hasGeneration)
}

/** The `scale` subresource, through which autoscalers and `kubectl scale` change only the replica count. */
const scaleKind = ({ operations, gateway, clock }: KubernetesDeps, kind: Kind): Kind => ({
  ...SCALE,
  plural: kind.plural,
  isNamespaced: true,
  access: kind.access,
  columns: [],
  list: () => [],
  *changes() {},
  get(state, namespace, name) {
    const object = kind.get(state, namespace, name)
    if (object === null) throw notFound(kind, name)
    return scaleOf(object)
  },
  problemsOf(document) {
    const count = numberOf(document, 'spec', 'replicas')
    return count < 0 ? [invalidValue('spec.replicas', count, 'must be greater than or equal to 0')] : []
  },
  async put({ request, document, isDryRun }) {
    const { name, namespace = DEFAULT_NAMESPACE } = document.metadata
    const workload = findWorkload(gateway.state(), kind.kind, namespace, name)
    if (workload === null) throw notFound(kind, name)
    const count = numberOf(document, 'spec', 'replicas')
    if (isDryRun) return []
    const before = kind.get(gateway.state(), namespace, name)!
    const time = timeOf(clock.wallMs())
    const tracked = await trackScale(request, kind, before, { count, time })
    const row = { name: workload.spec.name }
    const toStatus = asStatus(kind, name)
    if (tracked !== null) {
      const lock = indexOfVersion(before.metadata.resourceVersion!)
      const write = { request, document: tracked, before, lock, isDryRun }
      const warnings = await kind.put!(write).catch(toStatus)
      // Applying a document does not change the count of an autoscaled workload, so scale it explicitly.
      if (workload.spec.autoscale !== undefined)
        await operations.workloads.scale.run(request, { ...row, count }).catch(toStatus)
      return warnings
    }
    await operations.workloads.scale.run(request, { ...row, count }).catch(toStatus)
    // A stopped workload shows zero replicas, so scaling it up must also start it.
    if (workload.stopped && count > 0) await operations.workloads.restart.run(request, row).catch(toStatus)
    return []
  },
})

const statusKind = (kind: Kind): Kind => ({
  ...kind,
  put: async () => ['the status update was ignored: Tutti computes the status itself'],
})

const verbsOf = (
  deps: KubernetesDeps,
  name: string,
  kind: Kind,
  bodyKind?: Subresource['bodyKind'],
): readonly Subresource[] => {
  const handlers = { ...readHandlers(deps, kind), ...writeHandlers(deps, kind, [kind]) }
  return partVerbs(name, { read: VIEWER, write: OPERATOR }, handlers, bodyKind)
}

export const subresourcesOf = (
  deps: KubernetesDeps,
  kind: Kind,
  hasScale: boolean,
): readonly Subresource[] => [
  ...(hasScale ? verbsOf(deps, 'scale', transactional(deps, scaleKind(deps, kind)), SCALE) : []),
  ...verbsOf(deps, 'status', statusKind(kind)),
]
