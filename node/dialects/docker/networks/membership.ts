/** What `docker network connect` and `disconnect` change about the workload of a container. Pure. */
import {
  bareName,
  isEnded,
  NAMELESS_NETWORK,
  type PodNetwork,
  podsOfWorkload,
  type State,
  slotKey,
  type Workload,
} from '../../../../scheduler/index.ts'
import { conflict, Failure, invalid } from '../../../diagnostics/errors.ts'
import type { Container } from '../model/containers.ts'
import { isPlain } from '../model/plain.ts'
import { isConnected, membershipsOf } from './endpoints.ts'
import { type DockerNetwork, isPredefined } from './networks.ts'

type NetworksUpdate = (current: readonly PodNetwork[], workload: Workload) => readonly PodNetwork[]

/** Throws E_CONFLICT if the workload has other pods, because networks are set per workload. */
export const checkAlone = (state: State, { pod, name }: Container): void => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || isPlain(workload)) return
  const pods = podsOfWorkload(state, pod.workload)
  const others = pods.filter(other => !isEnded(other.state) && other.id !== pod.id)
  if (others.length === 0) return
  throw conflict({
    message: `container ${name} cannot change its networks alone`,
    why: `it is one of the pods of ${pod.workload}, as is ${slotKey(others[0]!.workload, others[0]!.slot)}`,
    try: `docker service update --network-add NETWORK ${pod.workload}`,
  })
}

/** Returns the update that connects the container. Throws a Failure with Docker's wording. */
export const planConnect = (
  state: State,
  container: Container,
  network: DockerNetwork,
  aliases: readonly string[],
): NetworksUpdate => {
  const { name } = network
  const current = membershipsOf(state, container)
  if (name === 'host' || current.has('host'))
    throw invalid('container cannot be disconnected from host network or connected to host network')
  if (name === 'none' || current.has('none'))
    throw invalid(
      'container cannot be connected to multiple networks with one of the networks in private (none) mode',
    )
  if (network.document.ConfigOnly)
    throw new Failure('E_FORBIDDEN', `cannot connect container to configuration-only network: ${name}`)
  if (current.has(name) && isConnected(container))
    throw new Failure('E_FORBIDDEN', `endpoint with name ${container.name} already exists in network ${name}`)
  if (isPredefined(name) && aliases.length > 0)
    throw invalid('network-scoped alias is supported only for containers in user defined networks')
  return (networks, { spec }) => [
    ...orDefault(networks, spec).filter(other => other.name !== bareName(name)),
    { name: bareName(name), aliases },
  ]
}

/** A container that specifies no network is in the default network. */
const orDefault = (networks: readonly PodNetwork[], spec: Workload['spec']): readonly PodNetwork[] =>
  (spec.networks ?? spec.pod.networks) === undefined ? [{ name: NAMELESS_NETWORK, aliases: [] }] : networks

/** Returns the update that disconnects the container. Throws a Failure with Docker's wording. */
export const planDisconnect = (
  state: State,
  container: Container,
  { name }: DockerNetwork,
): NetworksUpdate => {
  if (name === 'host' || membershipsOf(state, container).has('host'))
    throw invalid('container cannot be disconnected from host network or connected to host network')
  if (!membershipsOf(state, container).has(name))
    throw invalid(`container ${container.id} is not connected to network ${name}`)
  return networks => networks.filter(other => other.name !== bareName(name))
}
