/** Says why the backups in a target are less safe than they seem. Pure. */
import type { State } from '../../scheduler/index.ts'
import { NODES_TARGET, recoveryKeyStateOf } from './records.ts'

const BY_RECOVERY_KEY = {
  none: [
    'there is no recovery key, so the backups cannot be read once all nodes are lost: tutti secret recovery-key > secrets.key',
  ],
  unknown: [
    'the recovery key is from an earlier version, and does not open backups: tutti secret unlock file:secrets.key, or create a new one',
  ],
  known: [],
}

export const warningsOf = (
  state: Pick<State, 'objects' | 'cluster' | 'nodes'>,
  target: string,
): readonly string[] => {
  const isAlone = [...state.nodes.values()].filter(node => node.state !== 'left').length < 2
  return [
    ...(target === NODES_TARGET && isAlone
      ? [
          'the cluster has one node, so the backups are on the same machine as the data: tutti backup-target set URL',
        ]
      : []),
    ...BY_RECOVERY_KEY[recoveryKeyStateOf(state)],
  ]
}
