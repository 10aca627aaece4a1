/** Joins the policies of the replicated state with the addresses that this node has given to its pods. Pure. */
import { isIPv4 } from 'node:net'
import { isSame, type PodPolicy } from '../../../scheduler/index.ts'
import type { NetworkView } from '../view.ts'

export const hasPolicy = (view: NetworkView | null, pod: string): boolean =>
  view?.policies.some(policy => policy.pod === pod) === true

/**
 * A pod has its link before the state has its address, and keeps the link after the state has given the pod up. Its policy covers both times.
 * `former`: the last result. `addressOf`: null for a pod without an address from this run of the program.
 */
export const placePolicies = (
  { policies, staying }: Pick<NetworkView, 'policies' | 'staying'>,
  former: readonly PodPolicy[],
  addressOf: (pod: string) => string | null,
): readonly PodPolicy[] => {
  if (policies.length === 0 && former.length === 0) return policies
  const current = new Set(policies.map(({ pod }) => pod))
  const stopping = former.filter(
    ({ pod, address }) =>
      !current.has(pod) && address !== null && addressOf(pod) === address && !staying.includes(address),
  )
  return [
    ...stopping,
    ...policies.map(policy => ({ ...policy, address: addressOf(policy.pod) ?? policy.address })),
  ]
}

/** The addresses of pods whose policy differs from the installed one. */
export const unguardedAddresses = (
  wanted: readonly PodPolicy[],
  installed: readonly PodPolicy[],
): ReadonlySet<string> => {
  if (wanted === installed) return new Set()
  const byAddress = new Map(installed.map(policy => [policy.address, policy]))
  return new Set(
    wanted.flatMap(policy => {
      const { address } = policy
      return address === null || !isIPv4(address) || isSame(policy, byAddress.get(address)) ? [] : address
    }),
  )
}
