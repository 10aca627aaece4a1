/** A container asks for names before its node has reported the pod's address. The node remembers whom it gave the address. */
import { isEnded, type NodeId, namedPodOf, podsOfNode, type State } from '../../scheduler/index.ts'
import type { PodNetwork } from '../runtime/pod-network.ts'
import type { FindStartingPod } from './dns/names.ts'

export type StartingPods = {
  /** The same network, which now notes the addresses that it gives. */
  watch(network: PodNetwork): PodNetwork
  follow(self: NodeId, state: () => State): void
  readonly find: FindStartingPod
}

export const createStartingPods = (): StartingPods => {
  /** By address, so at most one entry for each address of the node. */
  const owners = new Map<string, string>()
  let followed: { readonly self: NodeId; readonly state: () => State } | null = null
  return {
    watch: network => ({
      ...network,
      attach(pod, place, namespace) {
        owners.set(place.address, pod)
        return network.attach(pod, place, namespace)
      },
    }),
    follow(self, state) {
      followed = { self, state }
    },
    find(address) {
      const owner = owners.get(address)
      if (owner === undefined || followed === null) return undefined
      const state = followed.state()
      const pod = podsOfNode(state, followed.self).find(
        row => (row.resumes ?? row.id) === owner && !isEnded(row.state),
      )
      return pod && namedPodOf(state, pod, address)
    },
  }
}
