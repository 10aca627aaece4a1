/**
 * Reads the Endpoints and EndpointSlices that clients write for a Service without a selector. The Service routes to
 * their addresses.
 */
import {
  compareObjects,
  type ExternalEndpoint,
  inNamespace,
  namespaceOf,
  type State,
} from '../../../../../scheduler/index.ts'
import { defineRows, type KubernetesObject } from '../../core/object.ts'

export const SERVICE_LABEL = 'kubernetes.io/service-name'

const ENDPOINTS_KIND = defineRows('endpoints')
const SLICE_KIND = defineRows('endpointslices')

type Subset = {
  readonly addresses?: readonly { readonly ip: string }[]
  readonly ports?: readonly { readonly name?: string; readonly port: number }[]
}
type SliceEndpoint = {
  readonly addresses: readonly string[]
  readonly conditions?: { readonly ready?: boolean }
}

const pairs = (
  addresses: readonly string[],
  ports: readonly { readonly name?: string; readonly port?: number }[],
): readonly ExternalEndpoint[] =>
  addresses.flatMap(address =>
    ports.flatMap(({ name = '', port }) => (port === undefined ? [] : [{ address, port, name }])),
  )

export const endpointsOfDocument = (document: KubernetesObject): readonly ExternalEndpoint[] => {
  if (document.kind === 'Endpoints')
    return ((document.subsets ?? []) as readonly Subset[]).flatMap(({ addresses = [], ports = [] }) =>
      pairs(
        addresses.map(({ ip }) => ip),
        ports,
      ),
    )
  const endpoints = (document.endpoints ?? []) as readonly SliceEndpoint[]
  const ready = endpoints.filter(({ conditions }) => conditions?.ready !== false)
  return pairs(
    ready.flatMap(({ addresses }) => addresses),
    (document.ports ?? []) as readonly { readonly name?: string; readonly port?: number }[],
  )
}

/** Lists the distinct endpoints that clients have written for a Service. The name `service` includes the namespace. */
export const writtenEndpoints = (state: State, service: string): readonly ExternalEndpoint[] => {
  const namespace = namespaceOf(service)
  const found = new Map<string, ExternalEndpoint>()
  const slices = SLICE_KIND.list(state, namespace).filter(
    ({ spec }) => inNamespace(namespace, spec.labels?.[SERVICE_LABEL] ?? '') === service,
  )
  const own = ENDPOINTS_KIND.get(state, service)
  for (const row of own === undefined ? slices : [own, ...slices].sort(compareObjects)) {
    const document = (row === own ? ENDPOINTS_KIND : SLICE_KIND).documentOf(row)
    for (const endpoint of document ? endpointsOfDocument(document) : [])
      found.set(JSON.stringify(endpoint), endpoint)
  }
  return [...found.values()]
}
