/** Resolves a name in cluster DNS as the pods of a workload would. Pure. */

import {
  DEFAULT_NAMESPACE,
  hasSeparateNetworks,
  type NodeId,
  namedNetworks,
  namespaceOf,
  type State,
  slotKey,
} from '../../../../scheduler/index.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { answer, type DnsQuery, type DnsRecord } from '../../../network/dns/answer.ts'
import { type DnsClient, indexNames, type Names, plain } from '../../../network/dns/names.ts'
import { networkView } from '../../../network/view.ts'
import type { Caller } from '../../../peers/caller.ts'
import type { NameView } from '../schema/names.ts'

type Query = DnsQuery & {
  /** The workload whose pods make the query. Null means any other pod in the caller's namespace. */
  readonly from: string | null
}

/** Throws E_NOT_FOUND with the reason. A namespace-scoped caller cannot resolve names of other namespaces. */
export const lookupView = (
  state: State,
  self: string,
  query: Query,
  caller: Pick<Caller, 'namespace'>,
): readonly NameView[] => {
  const { name, from, type } = query
  const view = networkView(state, self as NodeId)
  const hasAddresses = [...state.nodes.values()].some(({ network }) => network?.pods === 'addresses')
  if (view === null || !hasAddresses)
    throw notFound({
      message: `cannot resolve ${name}: this cluster has no DNS for pods`,
      why: 'its pods have only host ports, and names resolve to pod addresses',
      try: 'tutti doctor',
    })
  const names = indexNames({
    ...view,
    services: view.services.filter(service => isOwn(service.name, caller)),
    pods: view.pods.filter(pod => isOwn(pod.workload, caller)),
  })
  const client = findClient(state, from, caller)
  const found = answer(names, { name, type }, client)
  if (found.type === 'found') return found.records.map(record => recordView(names, record))
  if (found.type === 'unknown') {
    const domain = plain(name)
    const service = names.services.get(`${domain}.${client.namespace}`) ?? names.services.get(domain)
    throw notFound({
      message: `${name} does not resolve`,
      why:
        service === undefined
          ? `nothing has that name for pods of the namespace ${client.namespace}`
          : `no pod of ${service.name} is ready`,
      try: service === undefined ? 'tutti services' : `tutti services ${service.name}`,
    })
  }
  throw notFound({
    message: `${found.name} is not a cluster name`,
    why: 'pods resolve it through the name servers in /etc/resolv.conf of their node',
    try: 'tutti services',
  })
}

const findClient = (state: State, from: string | null, caller: Pick<Caller, 'namespace'>): DnsClient => {
  if (from === null) return { namespace: caller.namespace ?? DEFAULT_NAMESPACE, networks: [] }
  const workload = state.workloads.get(from)
  if (workload === undefined)
    throw notFound({ message: `there is no workload ${from}`, try: 'tutti workloads' })
  return {
    namespace: namespaceOf(from),
    networks: namedNetworks(workload.spec).map(({ name }) => name),
    ...(workload.spec.pod.keepContainers ? { isContainer: true } : {}),
    ...(hasSeparateNetworks(workload.spec) ? { isSeparate: true } : {}),
  }
}

const recordView = (names: Names, { name, type, data, ttl }: DnsRecord): NameView => {
  const value = typeof data === 'string' ? data : `${data.target}:${data.port}`
  const pod = names.pods.get(value)
  const owner = pod === undefined ? names.addresses.get(value)?.name : slotKey(pod.workload, pod.slot)
  return { name, type, value, ttlSeconds: ttl, owner: owner ?? null }
}
