/** Lists each name of an image with the nodes that have it and the workloads that use it. Pure. */
import type { State } from '../../../../scheduler/index.ts'
import { type ImageUse, isMeantBy, listImageUses } from '../../../images/names.ts'
import { isOwn } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { mergedImages } from './documents.ts'
import { imagesIn, type NodeResponse } from './engines.ts'
import { visibleImages } from './ownership.ts'

export type ImageEntry = {
  /** Null: it has none, and no workload names it. */
  readonly name: string | null
  readonly id: string
  readonly bytes: number
  readonly createdAtMs: number
  readonly nodes: readonly string[]
  readonly workloads: readonly string[]
  /** Workloads with an earlier version that has the image. */
  readonly rollbacks: readonly string[]
}

/** `answers`: the engines' lists. The newest image comes first. */
export const buildInventory = (
  state: State,
  caller: Caller,
  answers: readonly NodeResponse[],
): readonly ImageEntry[] => {
  const lists = answers.map(imagesIn)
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
      nodes: answers.flatMap(({ node }, at) => (holders[at]?.has(id) ? node.name : [])).sort(),
      workloads,
      rollbacks: workloadsOf(uses).filter(name => !workloads.includes(name)),
    }
    // A node pulls by digest, which leaves no tag.
    const names = tags.length > 0 ? tags : [uses[0]?.image ?? digests[0] ?? null]
    return names.map(name => ({ name, ...entry }))
  })
}
