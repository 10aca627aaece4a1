/**
 * Maps addresses to pods that are still starting. A container may send DNS queries before its pod's address is in the
 * replicated state, so the node records each address that it assigns.
 */
import { isEnded, type NodeId, namedPodOf, podsOfNode, type State } from '../../scheduler/index.ts'
import type { PodNetwork } from '../runtime/pod-network.ts'
import type { FindStartingPod } from './dns/names.ts'

export type StartingPods = {
  /** Wraps a pod network so that every attached address is recorded. */
  watch(network: PodNetwork): PodNetwork
  follow(self: NodeId, state: () => State): void
  readonly find: FindStartingPod
}

export const createStartingPods = (): StartingPods => {
  /** Pod IDs by address. The size of the node's subnet bounds this map. */
  const owners = new Map<string, string>()
  let followed: { readonly self: NodeId; readonly state: () => State } | null = null
  return {
    watch: network => ({
      ...network,
      attach(pod, assigned, namespace) {
        owners.set(assigned.address, pod)
        return network.attach(pod, assigned, namespace)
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
