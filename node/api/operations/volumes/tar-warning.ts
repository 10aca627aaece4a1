/** Warns when a move falls back to a tar archive, which stops the pods for longer and preserves less than rsync. */
import type { Node } from '../../../../scheduler/index.ts'
import type { CallNode } from './call-node.ts'

const OFFER_TIMEOUT_MS = 5_000

const formatWarning = (why: string): string =>
  `warning: ${why}, so the files move as a tar archive. The pods are stopped for the whole copy, and extended attributes, ACLs, hard links, sparseness and setuid bits may be lost`

export const EARLIER_VERSION_WARNING: string = formatWarning('a node of the cluster runs an earlier version')

/** Returns the warning if one of the nodes says that it cannot use rsync. */
export const findTarWarning = async (
  callNode: CallNode,
  name: string,
  nodes: readonly Node[],
): Promise<string | null> => {
  const warnings = await Promise.all(
    nodes.map(async node => {
      const offer = await callNode(node, { action: 'offer', name }, OFFER_TIMEOUT_MS).catch(() => undefined)
      return offer?.type === 'volumeOffer' && offer.problem !== null
        ? formatWarning(`${node.name} cannot use rsync (${offer.problem})`)
        : null
    }),
  )
  return warnings.find(warning => warning !== null) ?? null
}
