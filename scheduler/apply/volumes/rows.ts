/** The compare-and-set check of `volume/…` commands, and their writes to volume rows. */
import type { NodeId } from '../../model/node.ts'
import type { VolumeStatus } from '../../model/volume.ts'
import { VOLUME_KIND } from '../../objects/kinds.ts'
import { isSame } from '../../primitives/canonical.ts'
import { without } from '../../primitives/without.ts'
import {
  isFormerOwner,
  nodeNameOf,
  type VolumeObject,
  volumeRefOf,
  volumeStatusOf,
} from '../../rules/volumes/status.ts'
import type { Refusal } from '../../state/commands.ts'
import type { Tables } from '../../state/tables.ts'
import type { VolumeRef } from '../../state/volume-commands.ts'
import { modifiedMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'

export const refuseVolume = (name: string, why: string): Refusal =>
  refuse('E_CONFLICT', `volume ${name} ${why}`, { volume: name })

/** Returns the volume, unless it was removed or recreated. */
export const findIdentified = (
  tables: Tables,
  { name, createdIndex }: Pick<VolumeRef, 'name' | 'createdIndex'>,
): VolumeObject | Refusal => {
  const row = VOLUME_KIND.get(tables, name)
  if (row === undefined) return refuse('E_NOT_FOUND', `there is no volume ${name}`, { volume: name })
  if (row.createdIndex !== createdIndex) return refuseVolume(name, 'was removed and created again')
  return row.spec.shared ? refuseVolume(name, 'is shared') : row
}

/** Returns at least one volume, if all references are current and name the same node. */
export const findGuarded = (
  tables: Tables,
  refs: readonly VolumeRef[],
): readonly VolumeObject[] | Refusal => {
  if (refs.length === 0 || new Set(refs.map(({ name }) => name)).size < refs.length)
    return refuse('E_INVALID', 'the command must name each of its volumes once')
  const rows: VolumeObject[] = []
  for (const ref of refs) {
    const row = findIdentified(tables, ref)
    if ('code' in row) return row
    const { owner, epoch } = volumeRefOf(row)
    if (owner !== ref.owner || epoch !== ref.epoch)
      return refuseVolume(ref.name, 'was moved, promoted or restored meanwhile')
    if (owner !== refs[0]!.owner) return refuseVolume(ref.name, `is not on the node of ${refs[0]!.name}`)
    rows.push(row)
  }
  return rows
}

/** Rejects a node that cannot become the node of the volumes now. */
export const checkTarget = (tables: Tables, rows: readonly VolumeObject[], id: NodeId): Refusal | null => {
  const name = nodeNameOf(tables, id)
  if (tables.nodes.get(id)?.state !== 'alive')
    return refuse('E_CONFLICT', `node ${name} is not alive`, { node: id })
  return isFormerOwner(rows, id)
    ? refuseVolume(rows[0]!.spec.name, `has diverged files on node ${name}, which are not set aside yet`)
    : null
}

/** Changed fields. Undefined removes an optional field. */
export type Patch<Value> = { readonly [Key in keyof Value]?: Value[Key] | undefined }

export const patched = <Value extends object>(value: Value, patch: Patch<NoInfer<Value>>): Value =>
  Object.fromEntries(
    Object.entries({ ...value, ...patch }).filter(([, field]) => field !== undefined),
  ) as Value

export const unlessEmpty = <Item>(items: readonly Item[]): readonly Item[] | undefined =>
  items.length === 0 ? undefined : items

/** Changes only the status. `modifiedIndex` is unchanged, so that reports do not conflict with clients' writes. */
export const writeStatus = (tables: Tables, row: VolumeObject, patch: Patch<VolumeStatus>): void => {
  const status = patched(volumeStatusOf(row), patch)
  if (!isSame(status, volumeStatusOf(row)))
    tables.objects.set(VOLUME_KIND.key(row.spec.name), { ...row, status })
}

type Binding = { readonly node: NodeId | null; readonly movingTo?: NodeId }

/** Also changes the spec's nodes. That counts as a modification, so a client cannot write the previous nodes back. */
export const writeBinding = (
  tables: Tables,
  row: VolumeObject,
  { binding, status }: { readonly binding: Binding; readonly status: Patch<VolumeStatus> },
  step: ApplyContext,
): void => {
  const spec = { ...without(row.spec, ['movingTo']), ...binding } as VolumeObject['spec']
  if (isSame(spec, row.spec)) return writeStatus(tables, row, status)
  tables.objects.set(VOLUME_KIND.key(spec.name), {
    ...row,
    ...modifiedMeta(tables, row, step),
    spec,
    status: patched(volumeStatusOf(row), status),
  })
}
