/** Decides which volumes must not start or move empty when their node has lost the files. */
import type { VolumeObject } from '../../scheduler/index.ts'

/**
 * A pod would fill the empty volume with new files, which would then displace the copies and backups. After the
 * reversal of a promotion, a copy exists that the status does not list.
 */
export const isGuarded = ({ spec, status }: VolumeObject): boolean =>
  status !== undefined &&
  (status.standbys.some(({ copy }) => copy !== undefined) ||
    (spec.policy !== undefined && (status.backup?.last !== undefined || status.epoch > 0)))
