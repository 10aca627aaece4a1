/** The routes for backups and restores of volumes. endpoints.ts explains the format. */
import type { WriteResult } from '../schema/api.ts'
import type {
  CreatedBackupView,
  RestoredVolumeView,
  VolumeBackupList,
  VolumeBackupRequest,
  VolumeJobLine,
  VolumeRestoreRequest,
} from '../schema/volume-backups.ts'

/** Backups of volumes. */
export type VolumeBackupEndpoints = {
  /** List the backups of a volume, newest first. The volume may have been removed. */
  'GET /volumes/:name/backups': {
    id: 'listVolumeBackups'
    query: {
      /** Searches only this backup target. */
      target?: string
    }
    json: VolumeBackupList
  }
  /** Back up a volume, and stream the progress. The backup continues if the client disconnects. */
  'POST /volumes/:name/backups': {
    id: 'backUpVolume'
    body: VolumeBackupRequest
    lines: VolumeJobLine<CreatedBackupView>
  }
  /** Remove a backup of a volume. */
  'DELETE /volumes/:name/backups': {
    id: 'removeVolumeBackup'
    query: {
      /** The id of the backup. */
      id: string
    }
    json: WriteResult
  }
  /** Restore a volume, and stream the progress. A disconnect before the phase `activate` cancels the restore. */
  'POST /volumes/:name/restore': {
    id: 'restoreVolume'
    body: VolumeRestoreRequest
    lines: VolumeJobLine<RestoredVolumeView>
  }
}
