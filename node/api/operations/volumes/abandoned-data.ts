/** Warns of the backups and set-aside data that a node takes with it when it leaves the cluster. Pure. */
import { inNamespace, managedVolumes, type NodeId, type State } from '../../../../scheduler/index.ts'
import { listRepositories, STATE_PATH } from '../../../backups/records.ts'

const NAMED_MAX = 20

const formatNames = (names: readonly string[]): string => {
  const more = names.length > NAMED_MAX ? `, and ${names.length - NAMED_MAX} more` : ''
  return `${names.length === 1 ? 'volume' : 'volumes'} ${names.toSorted().slice(0, NAMED_MAX).join(', ')}${more}`
}

/** Call it while the node is still a member. The state has no record of the set-aside data of removed volumes. */
export const warnOfAbandonedData = (state: State, id: NodeId): readonly string[] => {
  const name = state.nodes.get(id)?.name ?? id
  const backedUp = listRepositories(state).flatMap(({ node, path }) => {
    const [, namespace = '', volume = ''] = path.split('/')
    return node === id && path !== STATE_PATH ? [inNamespace(namespace, volume)] : []
  })
  const setAside = managedVolumes(state).flatMap(({ spec, status }) => {
    const labels = (status?.setAside ?? []).flatMap(({ node, label }) => (node === id ? [label] : []))
    return labels.length === 0 ? [] : [`${spec.name} (${labels.join(', ')})`]
  })
  const warnings: string[] = []
  if (backedUp.length > 0)
    warnings.push(
      `warning: ${name} holds backups of ${formatNames([...new Set(backedUp)])}: the cluster can no longer read them there`,
      `keep its disk to read them with restic (tutti help backups); to make a new one now: tutti volume backup VOLUME`,
    )
  if (setAside.length > 0)
    warnings.push(
      `warning: ${name} holds set-aside data of ${formatNames(setAside)}: the cluster has no other copy`,
      `copy what you need from those directories before you erase its disk (tutti help volume-failover)`,
    )
  return warnings
}
