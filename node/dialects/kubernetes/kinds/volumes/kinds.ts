/**
 * Entry point of the storage kinds. Each Tutti volume is served as a PersistentVolumeClaim. Once the volume is bound to
 * a node or is shared, a read-only PersistentVolume is derived from it. There are no provisioners: StorageClasses are
 * stored, but a claim is a directory on a node unless it binds a PersistentVolume that a client wrote (binding.ts).
 */
import type { KindFactory } from '../../core/kind.ts'
import { claims } from './claims.ts'
import { storageClasses } from './storage-classes.ts'
import { persistentVolumes } from './volumes.ts'

export const volumeKinds: KindFactory = deps => [claims(deps), persistentVolumes(deps), storageClasses(deps)]
