/**
 * The pod subresources `eviction` and `binding`. An eviction (`kubectl drain`) deletes a pod if its PodDisruptionBudget
 * allows.
 */

import type { JsonMap } from '../../../../api/manifests/json.ts'
import { OPERATOR, WRITE_TIMEOUT_MS } from '../../../../api/operations/operation.ts'
import { json } from '../../../../api/requests/reply.ts'
import { StatusFailure } from '../../core/errors.ts'
import { type Kind, type KubernetesDeps, kindNames, type Subresource } from '../../core/kind.ts'
import { readDocument } from '../../requests/document.ts'
import { existing, namespaceOfRequest } from '../../requests/namespace.ts'
import { budgetAgainst } from '../cluster/budgets.ts'
import { findPodView } from './view/pod-views.ts'

const EVICTION = kindNames('policy/v1', 'Eviction')

type Options = { readonly gracePeriodSeconds?: number; readonly dryRun?: readonly string[] }

export const evictionOf = ({ gateway }: KubernetesDeps, pods: Kind): Subresource => ({
  name: 'eviction',
  method: 'POST',
  verb: 'create',
  bodyKind: EVICTION,
  access: OPERATOR,
  async handler(request, params) {
    const namespace = namespaceOfRequest(request, pods, params)
    const { object: eviction } = await readDocument(request, EVICTION, 'Warn')
    const { gracePeriodSeconds, dryRun = [] } = (eviction.deleteOptions ?? {}) as JsonMap as Options
    // A linearizable read, so that the budget accounts for all earlier evictions.
    const state = await gateway.read('linear', WRITE_TIMEOUT_MS)
    const object = existing(state, pods, namespace, params.name!)
    const pod = findPodView(state, namespace ?? '', params.name!)?.pod ?? null
    const budget = pod && budgetAgainst(state, pod)
    if (budget !== null) {
      const { name, desiredHealthy, currentHealthy } = budget
      const message = `The disruption budget ${name} needs ${desiredHealthy} healthy pods and has ${currentHealthy} currently`
      throw new StatusFailure(429, "Cannot evict pod as it would violate the pod's disruption budget.", {
        details: { causes: [{ reason: 'DisruptionBudget', message }] },
      })
    }
    await pods.remove!({
      request,
      object,
      graceSeconds: gracePeriodSeconds ?? null,
      propagation: 'Background',
      isDryRun: dryRun.length > 0,
    })
    return json({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success' }, 201)
  },
})

/** Custom schedulers use `binding` to assign pods to nodes. Tutti always rejects it. */
export const bindingOf = (pods: Kind): Subresource => ({
  name: 'binding',
  method: 'POST',
  verb: 'create',
  bodyKind: { group: '', version: 'v1', kind: 'Binding' },
  access: OPERATOR,
  handler(_request, { name = '' }) {
    throw new StatusFailure(
      409,
      `Operation cannot be fulfilled on pods/binding "${name}": Tutti chooses the node of each pod itself; use a nodeSelector`,
      { details: { name, kind: `${pods.plural}/binding` } },
    )
  },
})
