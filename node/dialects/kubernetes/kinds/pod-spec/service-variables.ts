/**
 * Service links: the environment variables, in the format of Kubernetes and Docker links, that describe the Services in
 * a pod's namespace. Pure.
 */
import {
  apiAddressOf,
  bareName,
  namespaceOf,
  type ServicePort,
  type State,
  servicesOf,
} from '../../../../../scheduler/index.ts'
import type { RunSource } from '../../../../agent/assignments/assignments.ts'

type Variables = Readonly<Record<string, string>>

const API = { name: 'kubernetes', ports: [{ name: 'https', port: 443, protocol: 'tcp' }] } as const

const variableOf = (name: string): string => name.toUpperCase().replaceAll(/[^A-Z0-9_]/g, '_')

/** The first of `ports` is the default port, used for `NAME_SERVICE_PORT` and `NAME_PORT`. */
export const variablesOfService = (
  name: string,
  address: string,
  ports: readonly Pick<ServicePort, 'name' | 'port' | 'protocol'>[],
): Variables => {
  const prefix = variableOf(name)
  const variables: Record<string, string> = { [`${prefix}_SERVICE_HOST`]: address }
  for (const [at, { name: ownName, port, protocol }] of ports.entries()) {
    const url = `${protocol}://${address}:${port}`
    if (at === 0) {
      variables[`${prefix}_SERVICE_PORT`] = String(port)
      variables[`${prefix}_PORT`] = url
    }
    variables[`${prefix}_SERVICE_PORT_${variableOf(ownName)}`] = String(port)
    const own = `${prefix}_PORT_${port}_${protocol.toUpperCase()}`
    variables[own] = url
    variables[`${own}_PROTO`] = protocol
    variables[`${own}_PORT`] = String(port)
    variables[`${own}_ADDR`] = address
  }
  return variables
}

/**
 * Returns the variables for the Services that exist when the container starts. Empty on a node that gives pods no IP
 * addresses, because such pods cannot reach cluster IPs.
 */
export const serviceVariables = (
  { pod, node, template }: Pick<RunSource, 'pod' | 'node' | 'template'>,
  _spec: unknown,
  state: State,
): Variables => {
  const network = state.cluster?.network
  if (!template.serviceVariables || !network || node.network?.pods !== 'addresses') return {}
  const namespace = namespaceOf(pod.workload)
  const all = servicesOf(state)
    .filter(({ name, spec }) => namespaceOf(name) === namespace && (spec.ports?.length ?? 0) > 0)
    .map(({ name, address, ports }) =>
      address === null ? {} : variablesOfService(bareName(name), address, ports),
    )
  return Object.assign({}, ...all, variablesOfService(API.name, apiAddressOf(network), API.ports))
}
