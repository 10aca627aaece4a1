/** Builds the view of a volume, with the ages of its last backup and its standby copies. */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { ViewInput } from '../../../api/operations/view-input.ts'
import type { VolumeRow } from '../../../api/operations/volumes/volumes.ts'
import type { VolumeProtectionView } from '../schema/volumes.ts'

const formatTime = (atMs: number): string => new Date(atMs).toISOString()

export const protectionViewOf = (
  { state, nowMs }: Pick<ViewInput, 'state' | 'nowMs'>,
  { spec: { policy }, status }: Pick<VolumeRow, 'spec' | 'status'>,
): VolumeProtectionView => {
  const { backup, standbys = [], pending, setAside = [] } = status ?? {}
  const nameOf = (id: NodeId): string => state.nodes.get(id)?.name ?? state.departed.get(id) ?? id
  const ageOf = (atMs: number): number => Math.max(0, nowMs - atMs)
  const { last, failure } = backup ?? {}
  return {
    policy: policy ?? null,
    backup:
      (policy?.backup ?? last ?? failure) === undefined
        ? null
        : {
            at: last === undefined ? null : formatTime(last.atMs),
            ageMs: last === undefined ? null : ageOf(last.atMs),
            failure: failure?.message ?? null,
            isOverdue: backup?.isOverdue === true,
          },
    copies: standbys.map(({ node, copy, error = null }) => ({
      node: nameOf(node),
      asOf: copy === undefined ? null : formatTime(copy.asOfMs),
      ageMs: copy === undefined ? null : ageOf(copy.asOfMs),
      error,
    })),
    isStale: status?.isStale === true,
    standbyProblem: status?.standbyProblem ?? null,
    pending: pending === undefined ? null : { type: pending.type, error: pending.error ?? null },
    setAside: setAside.map(({ node, label, atMs }) => ({ node: nameOf(node), label, at: formatTime(atMs) })),
  }
}
