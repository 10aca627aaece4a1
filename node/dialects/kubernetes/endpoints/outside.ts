/** Endpoints and EndpointSlices that clients write for Services without a selector: those lead there. */
import { type ExternalEndpoint, inNamespace, namespaceOf, type State } from '../../../../scheduler/index.ts'
import { type KubernetesObject, writtenIn } from '../object.ts'

export const SERVICE_LABEL = 'kubernetes.io/service-name'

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

/** Without those that are there twice. `service`: with its namespace. */
export const writtenEndpoints = ({ objects }: State, service: string): readonly ExternalEndpoint[] => {
  const namespace = namespaceOf(service)
  const found = new Map<string, ExternalEndpoint>()
  for (const row of objects.values()) {
    const { spec } = row
    if (spec.type !== 'stored' || namespaceOf(spec.name) !== namespace) continue
    const isMeant =
      (spec.kind === 'endpoints' && spec.name === service) ||
      (spec.kind === 'endpointslices' &&
        inNamespace(namespace, spec.labels?.[SERVICE_LABEL] ?? '') === service)
    if (!isMeant) continue
    for (const endpoint of endpointsOfDocument(writtenIn(row) as KubernetesObject))
      found.set(JSON.stringify(endpoint), endpoint)
  }
  return [...found.values()]
}
