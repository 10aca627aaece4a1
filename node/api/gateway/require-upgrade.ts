/**
 * A version gate for rolling upgrades: rejects commands that an older member would ignore or misread, and names that
 * member.
 */
import { newPartOf, olderMembers, protocolLevel, type State } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { listed } from '../requests/names.ts'

/** Throws E_VERSION unless every member understands the command. */
export const requireUpgrade = (state: State, command: Parameters<typeof newPartOf>[0]): void => {
  const part = newPartOf(command)
  if (part === null || protocolLevel(state) >= part.protocol) return
  const { what, protocol } = part
  const names = olderMembers(state, protocol).map(node => node.name)
  if (names.length === 0)
    throw new Failure('E_VERSION', {
      message: `this node does not know yet whether every member understands ${what}`,
      why: 'it has not received the state of the cluster',
      try: 'repeat the command in a moment',
    })
  const isOne = names.length === 1
  throw new Failure('E_VERSION', {
    message: `${isOne ? 'node' : 'nodes'} ${listed(names)} ${isOne ? 'does' : 'do'} not understand ${what} yet`,
    why: `${isOne ? 'it runs' : 'they run'} an older version of Tutti, so this waits until the whole cluster is upgraded`,
    try: `upgrade or remove ${isOne ? 'it' : 'them'}: tutti nodes -o wide`,
    facts: { node: names[0] as string },
  })
}
