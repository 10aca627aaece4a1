/** Storage that outlives the pods which use it. */
import type { KindFactory } from '../../core/kind.ts'
import { claims } from './claims.ts'
import { storageClasses } from './storage-classes.ts'
import { persistentVolumes } from './volumes.ts'

export const volumeKinds: KindFactory = deps => [claims(deps), persistentVolumes(), storageClasses(deps)]
