/** Validates Services. */
import { isIPv4 } from 'node:net'
import { NODE_PORTS } from '../../../../../scheduler/index.ts'
import { mapOf } from '../../../../api/manifests/json.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { labelProblems } from '../../validation/metadata.ts'
import { dnsSubdomain, PORT_NAME } from '../../validation/names.ts'
import { duplicate, invalidValue, required } from '../../validation/problems.ts'
import {
  absent,
  all,
  check,
  distinct,
  each,
  fields,
  label,
  must,
  oneOf,
  type Problems,
  port,
  type Rule,
  type Rules,
  unlessEmpty,
} from '../../validation/rules.ts'
import { isExternal, isHeadless, type ServiceDocument } from './document.ts'

const DAY_S = 86_400
const POLICY = oneOf('Cluster', 'Local')

const portName = must(
  name => PORT_NAME.test(String(name)),
  'must be the name of a port, with at most 15 characters',
)
const targetPort: Rule = (value = 0, path, parent) =>
  typeof value === 'string' ? portName(value, path, parent) : port(value || (parent.port ?? 0), path, parent)

const portRules = ({ type, ports = [] }: ServiceDocument): Rules => ({
  name: ports.length > 1 ? label : unlessEmpty(label),
  port: (value = 0, ...rest) => port(value, ...rest),
  protocol: oneOf('TCP', 'UDP'),
  targetPort,
  nodePort: unlessEmpty(
    type === 'ClusterIP' ? absent("may not be used when `type` is 'ClusterIP'") : () => [],
  ),
})

/** Reports ports that have the same protocol and the same number in `field`. */
const duplicatePorts = ({ ports = [] }: ServiceDocument, field: 'port' | 'nodePort'): Problems => {
  const keys = ports.map(one => (one[field] ? `${one[field]}/${one.protocol}` : ''))
  return keys.flatMap((key, at) =>
    key !== '' && keys.indexOf(key) < at ? [duplicate(`spec.ports[${at}].${field}`, key)] : [],
  )
}

const specRules = (spec: ServiceDocument, old: ServiceDocument): Rules => {
  const { type = '', sessionAffinity, externalIPs } = spec
  const isAlias = type === 'ExternalName'
  const isFixed = old.type !== 'ExternalName' && old.clusterIP
  const seconds = must(
    value => Number(value) > 0 && Number(value) <= DAY_S,
    `must be greater than 0 and less than ${DAY_S}`,
  )
  const isExposed = isExternal(spec) || Boolean(externalIPs?.length)
  return {
    ports: all(
      (value = [], path) =>
        (value as []).length === 0 && !isHeadless(spec) && !isAlias ? [required(path)] : [],
      distinct('name'),
      each(portRules(spec)),
    ),
    selector: (value, path) => labelProblems(path, mapOf(value) as Readonly<Record<string, string>>),
    externalName: (value, path) => {
      const host = String(value ?? '').replace(/\.$/, '')
      if (!isAlias) return []
      return host === '' ? [required(path)] : dnsSubdomain(host).map(why => invalidValue(path, host, why))
    },
    clusterIP: unlessEmpty(
      isAlias
        ? absent('may not be set for ExternalName services')
        : all(
            must(address => address === 'None' || isIPv4(String(address)), 'must be an IPv4 address or None'),
            must(address => address !== 'None' || !isExternal(spec), `may not be None for ${type} services`),
            (address, path) =>
              isFixed && address !== old.clusterIP
                ? [invalidValue(`${path}s[0]`, [address], 'may not change once set')]
                : [],
          ),
    ),
    type: oneOf('ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'),
    sessionAffinity: oneOf('ClientIP', 'None'),
    sessionAffinityConfig:
      sessionAffinity === 'None'
        ? unlessEmpty(absent('must not be set when session affinity is None'))
        : fields({ clientIP: fields({ timeoutSeconds: seconds }) }),
    internalTrafficPolicy: POLICY,
    externalTrafficPolicy: unlessEmpty(
      isExposed ? POLICY : absent('may only be set for externally-accessible services'),
    ),
  }
}

export const serviceProblems = (document: KubernetesObject, before: KubernetesObject | null): Problems => {
  const [spec, old] = [document.spec, before?.spec ?? {}] as readonly [ServiceDocument, ServiceDocument]
  const problems = [
    ...check(spec, specRules(spec, old), 'spec'),
    ...duplicatePorts(spec, 'port'),
    ...duplicatePorts(spec, 'nodePort'),
  ]
  return problems.length > 0 ? problems : rangeProblems(spec, old)
}

/**
 * Checks node ports against the allowed range. LoadBalancers and workloads of other APIs may have node ports outside
 * it, which clients send back unchanged, so those are accepted.
 */
const rangeProblems = (
  { type, ports = [] }: ServiceDocument,
  { ports: old = [] }: ServiceDocument,
): Problems => {
  const { first, last } = NODE_PORTS
  const why = `provided port is not in the valid range. The range of valid ports is ${first}-${last}`
  return ports.flatMap(({ port, nodePort = 0 }, position) => {
    const isKnown =
      (type === 'LoadBalancer' && nodePort === port) || old.some(other => other.nodePort === nodePort)
    const isFine = nodePort === 0 || (nodePort >= first && nodePort <= last) || isKnown
    return isFine ? [] : [invalidValue(`spec.ports[${position}].nodePort`, nodePort, why)]
  })
}
