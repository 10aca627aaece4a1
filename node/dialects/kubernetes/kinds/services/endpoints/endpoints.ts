/** The Endpoints kind: all backends of a Service in one object. */
import type { State } from '../../../../../../scheduler/index.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../../../api/manifests/json.ts'
import { shortList } from '../../../core/columns.ts'
import { type Kind, type KubernetesDeps, kindNames } from '../../../core/kind.ts'
import type { KubernetesObject } from '../../../core/object.ts'
import type { ServiceRow } from '../rows.ts'
import { type Backend, type BackendPort, backendGroups } from './backends.ts'
import { endpointKind } from './kind.ts'
import { endpointMetadata, podReference } from './metadata.ts'

const NAMES = kindNames('v1', 'Endpoints', { plural: 'endpoints', shortNames: ['ep'] })

const SHOWN_MAX = 3

type Subset = {
  readonly addresses?: readonly { readonly ip: string }[]
  readonly ports?: readonly BackendPort[]
}

export const endpoints = (deps: KubernetesDeps): Kind =>
  endpointKind(deps, {
    ...NAMES,
    columns: [{ name: 'Endpoints', cell: formatEndpoints }],
    objectsOf: (state, row) => (row.spec.externalName === undefined ? [objectOf(state, row)] : []),
    previousOf: () => [],
    withDefaults: document =>
      document.subsets === undefined
        ? document
        : { ...document, subsets: (document.subsets as readonly Subset[]).map(withProtocols) as Json },
    serviceNameOf: ({ metadata }) => metadata.name,
  })

const withProtocols = ({ ports, ...subset }: Subset): Subset =>
  ports === undefined
    ? subset
    : { ...subset, ports: ports.map(port => ({ ...port, protocol: port.protocol || 'TCP' })) }

const objectOf = (state: State, row: ServiceRow): KubernetesObject => {
  const addressOf = ({ address, pod }: Backend): JsonMap => ({ ip: address, ...podReference(state, pod) })
  const subsets = backendGroups(state, row).flatMap(({ ports, backends }) => {
    // A terminating pod gets no new connections.
    const active = backends.filter(({ pod }) => pod === null || pod.desired === 'running')
    if (active.length === 0) return []
    return [
      omitEmpty<Json>({
        addresses: active.filter(({ isReady }) => isReady).map(addressOf),
        notReadyAddresses: active.filter(({ isReady }) => !isReady).map(addressOf),
        ports: ports as Json,
      }),
    ]
  })
  return {
    apiVersion: 'v1',
    kind: NAMES.kind,
    metadata: endpointMetadata(state, row, NAMES, omitEmpty({ labels: row.labels })),
    ...omitEmpty({ subsets }),
  }
}

const formatEndpoints = (object: KubernetesObject): string => {
  const all = ((object.subsets ?? []) as readonly Subset[]).flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip }) => ip)
      : ports.flatMap(({ port }) => addresses.map(({ ip }) => `${ip}:${port}`)),
  )
  return shortList(all, SHOWN_MAX) || '<none>'
}
