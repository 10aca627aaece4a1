/** Warns about nodes that cannot enforce network policies. Pure. */
import type { State } from '../../../../scheduler/index.ts'
import { listed } from '../../requests/names.ts'

const SHOWN_MAX = 5

/** Returns one warning, or none if every live node can enforce policies. */
export const unenforcedWarning = ({ nodes }: Pick<State, 'nodes'>): readonly string[] => {
  const names = [...nodes.values()].flatMap(({ name, state, network }) =>
    state === 'alive' && (network?.pods !== 'addresses' || network.services !== 'kernel') ? [name] : [],
  )
  if (names.length === 0) return []
  const more = names.length > SHOWN_MAX ? ` and ${names.length - SHOWN_MAX} more` : ''
  return [
    `pods on ${listed(names.slice(0, SHOWN_MAX))}${more} accept all connections: enforcing this requires root, nft and pod addresses`,
  ]
}
