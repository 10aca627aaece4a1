/** Translates a NetworkPolicy into Tutti's `Policy`. Pure. */
import {
  DEFAULT_NAMESPACE,
  inNamespace,
  type Policy,
  type PolicyPeer,
  type PolicyPort,
  type PolicyRule,
  type State,
  type Stored,
} from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf, omitUndefined } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { HARD, readExpressions } from '../../selectors/selectors.ts'
import { mapsOf } from '../../validation/rules.ts'

export const policyOfDocument = (document: JsonMap): Pick<Stored, 'policy'> => {
  const spec = mapOf(document, 'spec')
  const listed = (spec.policyTypes ?? []) as readonly string[]
  // As in Kubernetes, an empty list is treated as absent.
  const types =
    listed.length > 0 ? listed : ['Ingress', ...(mapsOf(spec, 'egress').length > 0 ? ['Egress'] : [])]
  const policy: Policy = {
    selector: selectorOf(spec.podSelector),
    ...(types.includes('Ingress') ? { from: mapsOf(spec, 'ingress').map(rule => ruleOf(rule, 'from')) } : {}),
    ...(types.includes('Egress') ? { to: mapsOf(spec, 'egress').map(rule => ruleOf(rule, 'to')) } : {}),
  }
  return { policy }
}

/**
 * Returns a warning condition for a policy that was stored by a version of Tutti without network policies. That version
 * stored only the document, so the policy has no effect until a client writes it again.
 */
export const statusOfPolicy = (
  { metadata }: KubernetesObject,
  { objects }: State,
): KubernetesObject['status'] | undefined => {
  const { name, namespace = DEFAULT_NAMESPACE } = metadata
  const spec = objects.get(`networkpolicies/${inNamespace(namespace, name)}`)?.spec
  if (spec?.type !== 'stored' || spec.policy !== undefined) return undefined
  const message = `an earlier version of Tutti stored this policy, and it has no effect until it is written again: kubectl annotate networkpolicy ${name} -n ${namespace} tutti/rewritten=true`
  return { conditions: [{ type: 'Effective', status: 'False', reason: 'StoredByEarlierVersion', message }] }
}

const selectorOf = (selector: unknown) => readExpressions(new DocumentReader(mapOf(selector), 'spec'), HARD)

const ruleOf = (rule: JsonMap, direction: 'from' | 'to'): PolicyRule => {
  const [peers, ports] = [mapsOf(rule, direction), mapsOf(rule, 'ports')]
  return {
    ...(peers.length === 0 ? {} : { peers: peers.map(peerOf) }),
    ...(ports.length === 0 ? {} : { ports: ports.flatMap(portOf) }),
  }
}

const peerOf = ({ ipBlock, podSelector, namespaceSelector }: JsonMap): PolicyPeer => {
  if (ipBlock !== undefined) {
    const { cidr = '', except = [] } = mapOf(ipBlock)
    return { range: String(cidr), except: except as readonly string[] }
  }
  return {
    ...(podSelector === undefined ? {} : { pods: selectorOf(podSelector) }),
    ...(namespaceSelector === undefined ? {} : { namespaces: selectorOf(namespaceSelector) }),
  }
}

const portOf = ({ protocol = 'TCP', port, endPort }: JsonMap): readonly PolicyPort[] =>
  protocol === 'TCP' || protocol === 'UDP'
    ? [
        {
          protocol: protocol === 'UDP' ? 'udp' : 'tcp',
          ...omitUndefined({
            port: port as number | string | undefined,
            endPort: endPort as number | undefined,
          }),
        },
      ]
    : []
