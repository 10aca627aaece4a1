/**
 * When the files of a volume may be replaced by a copy on another node, and how many writes that loses. The leader,
 * the API and `apply` share these rules.
 */
import type { Pod } from '../../model/pod.ts'
import type { State } from '../../state/state.ts'
import { mayHoldLease, silenceOfEndMs, VOLUME_LEASE } from '../pods/lease.ts'
import { findVolumeUsers, type VolumeObject } from './status.ts'

/** The pods that may still write to the volumes, by what stops them. Pods whose lease has expired are `fenced`. */
export type Writers = {
  /** Their node is alive, so it stops them on request. */
  readonly reachable: readonly Pod[]
  /** Their node is unreachable, and their lease may still be valid. */
  readonly leased: readonly Pod[]
  /** Their node is unreachable, and nothing stops them. */
  readonly unleased: readonly Pod[]
  readonly fenced: readonly Pod[]
}

export const findWriters = (state: State, volumes: readonly VolumeObject[]): Writers => {
  const classify = (pod: Pod): keyof Writers => {
    const node = state.nodes.get(pod.node)!
    if (node.state === 'alive') return 'reachable'
    return pod.lease === undefined ? 'unleased' : mayHoldLease(pod, node) ? 'leased' : 'fenced'
  }
  const none = { reachable: [], leased: [], unleased: [], fenced: [] }
  return { ...none, ...Object.groupBy(findVolumeUsers(state, volumes), classify) }
}

/**
 * Returns the time until which the volumes' node may have accepted writes. A promotion loses the writes between its
 * copy and this time. A partitioned pod keeps writing until its lease expires, so that period counts too.
 */
export const writtenUntilMs = (state: State, volumes: readonly VolumeObject[], nowMs: number): number => {
  const pending = volumes.flatMap(({ status }) => status?.pending?.writtenUntilMs ?? [])
  if (pending.length === volumes.length) return Math.max(...pending)
  const { node: id } = volumes[0]!.spec
  const node = id === null ? undefined : state.nodes.get(id)
  const users = findVolumeUsers(state, volumes)
  if (node === undefined || node.state === 'alive' || users.some(({ lease }) => lease === undefined))
    return nowMs
  // The rows of pods that have ended may be deleted, so the default lease stands for them.
  const leases = users.length === 0 ? [VOLUME_LEASE] : users.map(({ lease }) => lease!)
  return (node.heardAtMs ?? node.stateChangedAtMs) + Math.max(...leases.map(silenceOfEndMs))
}
