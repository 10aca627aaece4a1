/**
 * Joins the network policies in the replicated state with the addresses that this node has assigned to its pods. Pure.
 */
import { isIPv4 } from 'node:net'
import { isSame, type PodPolicy } from '../../../scheduler/index.ts'
import type { NetworkView } from '../view.ts'

export const hasPolicy = (view: NetworkView | null, pod: string): boolean =>
  view?.policies.some(policy => policy.pod === pod) === true

/**
 * Fills in the pods' local addresses, and retains the policies of pods that are still stopping. A pod has its network
 * interface before its address is in the state, and keeps the interface after the state has dropped the pod. The policy
 * must cover both periods. `previous` is the last result. `addressOf` returns null for a pod that got no address from
 * this run of the daemon.
 */
export const placePolicies = (
  { policies, staying }: Pick<NetworkView, 'policies' | 'staying'>,
  previous: readonly PodPolicy[],
  addressOf: (pod: string) => string | null,
): readonly PodPolicy[] => {
  if (policies.length === 0 && previous.length === 0) return policies
  const current = new Set(policies.map(({ pod }) => pod))
  const stopping = previous.filter(
    ({ pod, address }) =>
      !current.has(pod) && address !== null && addressOf(pod) === address && !staying.includes(address),
  )
  return [
    ...stopping,
    ...policies.map(policy => ({ ...policy, address: addressOf(policy.pod) ?? policy.address })),
  ]
}

/** Returns the addresses of pods whose desired policy differs from the installed one. */
export const unguardedAddresses = (
  desired: readonly PodPolicy[],
  installed: readonly PodPolicy[],
): ReadonlySet<string> => {
  if (desired === installed) return new Set()
  const byAddress = new Map(installed.map(policy => [policy.address, policy]))
  return new Set(
    desired.flatMap(policy => {
      const { address } = policy
      return address === null || !isIPv4(address) || isSame(policy, byAddress.get(address)) ? [] : address
    }),
  )
}
