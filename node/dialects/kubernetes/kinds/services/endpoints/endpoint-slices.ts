/** The EndpointSlice kind. Each slice has the backends of one Service that share a set of ports. */
import { createHash } from 'node:crypto'
import { bareName, type State } from '../../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../../api/manifests/json.ts'
import { shortList } from '../../../core/columns.ts'
import { type Column, type Kind, type KubernetesDeps, kindNames } from '../../../core/kind.ts'
import type { KubernetesObject } from '../../../core/object.ts'
import { uidOf } from '../../../core/row-metadata.ts'
import { mapsOf } from '../../../validation/rules.ts'
import { SERVICE_LABEL } from '../manual-endpoints.ts'
import type { ServiceRow } from '../rows.ts'
import { type Backend, type BackendGroup, backendGroups } from './backends.ts'
import { endpointKind } from './kind.ts'
import { endpointMetadata, podReference } from './metadata.ts'

const NAMES = kindNames('discovery.k8s.io/v1', 'EndpointSlice')

const SUFFIX_LENGTH = 5
const SHOWN_MAX = 3

export const endpointSlices = (deps: KubernetesDeps): Kind =>
  endpointKind(deps, {
    ...NAMES,
    columns: COLUMNS,
    objectsOf: (state, row) =>
      row.spec.externalName === undefined
        ? groupsOf(state, row).map(group => sliceOf(state, row, group))
        : [],
    previousOf(state, { before, previousPods, changedPods }) {
      if (before === null) return []
      const groups = backendGroups(state, before, previousPods)
      const isUnchanged = ({ pod }: Backend): boolean => pod === null || !changedPods.has(pod.id)
      const wasEmpty =
        groups.length === 0 &&
        !backendGroups(state, before).some(({ backends }) => backends.some(isUnchanged))
      return (wasEmpty ? [EMPTY] : groups).map(group => sliceOf(state, before, group))
    },
    withDefaults: document => {
      const ports = mapsOf(document, 'ports').map(port => ({ name: '', protocol: 'TCP', ...port }))
      return document.ports === undefined ? document : { ...document, ports }
    },
    serviceNameOf: ({ metadata }) => metadata.labels?.[SERVICE_LABEL] ?? null,
  })

/** The placeholder slice of a Service without backends, by which clients distinguish it from an unknown Service. */
const EMPTY: BackendGroup = { ports: [], backends: [] }

const groupsOf = (state: State, row: ServiceRow): readonly BackendGroup[] => {
  const groups = backendGroups(state, row)
  return groups.length === 0 ? [EMPTY] : groups
}

/** kube-apiserver serializes an empty list here as null. */
const orNull = (items: readonly JsonMap[]): Json => (items.length === 0 ? null : items)

const sliceOf = (state: State, row: ServiceRow, { ports, backends }: BackendGroup): KubernetesObject => {
  const service = bareName(row.name)
  // The name is derived from the ports, so that a set of ports always maps to the same slice.
  const suffix = createHash('sha256')
    .update(`${row.name} ${JSON.stringify(ports)}`)
    .digest('hex')
  const owner = { apiVersion: 'v1', kind: 'Service', name: service, uid: uidOf(state, row.meta, 'services') }
  const endpoints = backends.map(({ address, pod, isReady }) => {
    const isStopping = pod !== null && pod.desired !== 'running'
    return {
      addresses: [address],
      conditions: { ready: isReady, serving: isReady || isStopping, terminating: isStopping },
      ...podReference(state, pod),
    }
  })
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: NAMES.kind,
    metadata: endpointMetadata(state, row, NAMES, {
      name: `${service}-${suffix.slice(0, SUFFIX_LENGTH)}`,
      labels: {
        ...row.labels,
        [SERVICE_LABEL]: service,
        'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
      },
      ownerReferences: [{ ...owner, controller: true, blockOwnerDeletion: true }],
    }),
    addressType: 'IPv4',
    endpoints: orNull(endpoints),
    ports: orNull(ports.map(({ name = '', ...port }) => ({ name, ...port }))),
  }
}

const formatList = (texts: readonly string[]): string => shortList(texts, SHOWN_MAX) || '<unset>'

const COLUMNS: readonly Column[] = [
  { name: 'AddressType', cell: ({ addressType }) => String(addressType) },
  {
    name: 'Ports',
    cell: object => formatList(mapsOf(object, 'ports').map(({ port }) => String(port ?? '*'))),
  },
  {
    name: 'Endpoints',
    cell: object =>
      formatList(mapsOf(object, 'endpoints').flatMap(each => each.addresses as readonly string[])),
  },
]
