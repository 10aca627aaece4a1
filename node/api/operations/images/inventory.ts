/** Lists each image name with the nodes that have the image and the workloads that use it. Pure. */
import type { State } from '../../../../scheduler/index.ts'
import { type ImageUse, isMeantBy, listImageUses } from '../../../images/names.ts'
import { isOwn } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { mergedImages } from './documents.ts'
import { imagesIn, type NodeResponse } from './engines.ts'
import { visibleImages } from './ownership.ts'

export type ImageEntry = {
  /** Null if the image has no name and no workload refers to it. */
  readonly name: string | null
  readonly id: string
  readonly bytes: number
  readonly createdAtMs: number
  readonly nodes: readonly string[]
  readonly workloads: readonly string[]
  /** The workloads that use the image only in an earlier version, and so need it for a rollback. */
  readonly rollbacks: readonly string[]
}

/** `responses` are the engines' image lists. The result is sorted newest first. */
export const buildInventory = (
  state: State,
  caller: Caller,
  responses: readonly NodeResponse[],
): readonly ImageEntry[] => {
  const lists = responses.map(imagesIn)
  const holders = lists.map(list => new Set(list.map(({ Id }) => Id)))
  const allUses = listImageUses(state).filter(({ workload }) => isOwn(workload, caller))
  const workloadsOf = (uses: readonly ImageUse[]): readonly string[] =>
    [...new Set(uses.map(({ workload }) => workload))].sort()
  return visibleImages(caller, mergedImages(state, lists)).flatMap(image => {
    const { Id: id, Size: bytes = 0, Created = 0 } = image
    const [tags, digests] = [image.RepoTags ?? [], image.RepoDigests ?? []]
    const uses = allUses.filter(use => isMeantBy(use, { id, names: [...tags, ...digests] }))
    const workloads = workloadsOf(uses.filter(({ role }) => role === 'current'))
    const entry = {
      id,
      bytes,
      createdAtMs: Number(Created) * 1_000,
      nodes: responses.flatMap(({ node }, at) => (holders[at]?.has(id) ? node.name : [])).sort(),
      workloads,
      rollbacks: workloadsOf(uses).filter(name => !workloads.includes(name)),
    }
    // Nodes pull by digest, which leaves no tag. The name then comes from a workload or the digest.
    const names = tags.length > 0 ? tags : [uses[0]?.image ?? digests[0] ?? null]
    return names.map(name => ({ name, ...entry }))
  })
}
