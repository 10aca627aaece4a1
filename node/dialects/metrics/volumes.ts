/** Metrics about the backups of volumes and of the cluster's state, and about standby copies. */
import { isReplicated, managedVolumes, type State, type VolumeObject } from '../../../scheduler/index.ts'
import { nameOfNode } from '../../api/requests/names.ts'
import { listStateBackups } from '../../backups/state-health.ts'
import { type Family, familiesOf } from './text.ts'

const toSeconds = (atMs: number | undefined): number | null => (atMs === undefined ? null : atMs / 1_000)

const BY_VOLUME = { volume: ({ spec }: VolumeObject): string => spec.name }

export const volumeFamilies = (state: State, nowMs: number): readonly Family[] => {
  const volumes = managedVolumes(state)
  const scheduled = volumes.filter(({ spec }) => spec.policy?.backup !== undefined)
  const replicated = volumes.filter(({ spec }) => isReplicated(spec.policy) && spec.node !== null)
  const copies = volumes.flatMap(({ spec, status }) =>
    (status?.standbys ?? []).map(({ node, copy }) => ({
      volume: spec.name,
      member: nameOfNode(state, node),
      copy,
    })),
  )
  return [
    ...familiesOf(scheduled, BY_VOLUME, [
      [
        'tutti_volume_backup_timestamp_seconds',
        'When a volume with a backup schedule was last backed up, in Unix time.',
        ({ status }) => toSeconds(status?.backup?.last?.atMs),
      ],
      [
        'tutti_volume_backup_failed',
        'Whether the last attempt to back up such a volume failed.',
        ({ status }) => status?.backup?.failure !== undefined,
      ],
      [
        'tutti_volume_backup_overdue',
        'Whether the scheduled backup of a volume is overdue.',
        ({ status }) => status?.backup?.isOverdue === true,
      ],
    ]),
    ...familiesOf(listStateBackups(state, nowMs), { target: ({ target }) => target }, [
      [
        'tutti_state_backup_timestamp_seconds',
        "When the cluster's state was last backed up to a target, in Unix time.",
        ({ last }) => toSeconds(last?.atMs),
      ],
      [
        'tutti_state_backup_failed',
        "Whether the last attempt to back up the cluster's state to a target failed.",
        ({ failure }) => failure !== undefined,
      ],
      [
        'tutti_state_backup_overdue',
        "Whether the backup of the cluster's state to a target is overdue.",
        ({ isOverdue }) => isOverdue,
      ],
    ]),
    ...familiesOf(copies, { volume: ({ volume }) => volume, member: ({ member }) => member }, [
      [
        'tutti_volume_copy_timestamp_seconds',
        'The time up to which the standby copy of a volume on a node has all writes, in Unix time.',
        ({ copy }) => toSeconds(copy?.asOfMs),
      ],
    ]),
    ...familiesOf(replicated, BY_VOLUME, [
      [
        'tutti_volume_copy_stale',
        'Whether the newest standby copy of a volume is older than its policy allows.',
        ({ status }) => status?.isStale === true,
      ],
      [
        'tutti_volume_missing_copies',
        'Standby copies that the policy of a volume requires, and that do not exist yet.',
        ({ spec, status }) =>
          Math.max(
            0,
            (spec.policy?.replicas ?? 1) - 1 - (status?.standbys.filter(({ copy }) => copy).length ?? 0),
          ),
      ],
    ]),
  ]
}
