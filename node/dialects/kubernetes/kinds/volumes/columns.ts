/** `kubectl get` column helpers for PersistentVolumes and PersistentVolumeClaims. */
import type { Json } from '../../../../api/manifests/json.ts'
import type { Column } from '../../core/kind.ts'

export const column = (name: string, cell: Column['cell']): Column => ({ name, cell })

const SHORT: Readonly<Record<string, string>> = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
}

/** Abbreviates access modes, such as `RWO,ROX`. */
export const formatModes = (modes: Json | undefined): string =>
  ((modes ?? []) as readonly string[]).map(mode => SHORT[mode] ?? mode).join(',')
