/** The kinds of `networking.k8s.io`: Ingress, IngressClass and NetworkPolicy. */
import { type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { unenforcedWarning } from '../../../../api/operations/networks/unenforced.ts'
import { formatLabels } from '../../core/columns.ts'
import { kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import type { StoredKind } from '../../stored/stored-kind.ts'
import { mapsOf } from '../../validation/rules.ts'
import { balancerOf, classOf, sitesOfIngress } from './ingress.ts'
import { admitIngress, warningsOfIngress } from './ingress-admission.ts'
import { policyOfDocument, statusOfPolicy } from './network-policy.ts'
import { policyProblems } from './network-policy-problems.ts'

const API = 'networking.k8s.io/v1'
const HOSTS_SHOWN_MAX = 3

type IngressSpec = {
  readonly ingressClassName?: string
  readonly rules?: readonly { readonly host?: string }[]
  readonly tls?: readonly JsonMap[]
}

const specOf = ({ spec }: KubernetesObject): IngressSpec => (spec ?? {}) as IngressSpec

const hostsOf = (object: KubernetesObject): string => {
  const { rules = [] } = specOf(object)
  const hosts = rules.slice(0, HOSTS_SHOWN_MAX).flatMap(({ host }) => host || [])
  const rest = rules.length - HOSTS_SHOWN_MAX
  return hosts.length === 0 ? '*' : `${hosts.join(',')}${rest > 0 ? ` + ${rest} more...` : ''}`
}

/** Formats the addresses in `status.loadBalancer`. */
const addressesOf = (object: KubernetesObject): string =>
  mapsOf(mapOf(object, 'status', 'loadBalancer'), 'ingress')
    .map(({ ip, hostname }) => ip || hostname || '')
    .join(',')

const parametersOf = (object: KubernetesObject): string => {
  const { apiGroup, kind, name } = mapOf(object, 'spec', 'parameters')
  return kind === undefined ? '<none>' : `${kind}${apiGroup === undefined ? '' : `.${apiGroup}`}/${name}`
}

export const NETWORKING_KINDS: readonly StoredKind[] = [
  {
    ...kindNames(API, 'Ingress', { shortNames: ['ing'] }),
    hasStatus: true,
    translate: sitesOfIngress,
    admit: admitIngress,
    warningsOf: warningsOfIngress,
    statusOf: (object, state) => ({ loadBalancer: balancerOf(object as JsonMap, state) }),
    columns: [
      { name: 'Class', cell: object => classOf(object as JsonMap) ?? '<none>' },
      { name: 'Hosts', cell: hostsOf },
      { name: 'Address', cell: addressesOf },
      { name: 'Ports', cell: object => ((specOf(object).tls ?? []).length > 0 ? '80, 443' : '80') },
    ],
  },
  {
    ...kindNames(API, 'IngressClass', { isNamespaced: false }),
    columns: [
      { name: 'Controller', cell: ({ spec }) => String((spec as JsonMap | undefined)?.controller ?? '') },
      { name: 'Parameters', cell: parametersOf },
    ],
  },
  {
    ...kindNames(API, 'NetworkPolicy', { plural: 'networkpolicies', shortNames: ['netpol'] }),
    translate: policyOfDocument,
    problemsOf: policyProblems,
    statusOf: statusOfPolicy,
    warningsOf: (_, state) => unenforcedWarning(state),
    columns: [
      {
        name: 'Pod-Selector',
        cell: object => formatLabels(mapOf(object, 'spec', 'podSelector', 'matchLabels')),
      },
    ],
  },
]
