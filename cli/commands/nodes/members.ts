/** `tutti members`: the nodes as gossip sees them, which of them vote and why, and how many may be lost. */
import type { MemberView, StatusView } from '../../../node/dialects/native/schema.ts'
import type { Command, CommandContext } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { type Column, print } from '../../output/list.ts'

/** In a large cluster most pairs have none until they need one. */
const connection = ({ isConnected, isMissing }: MemberView): string => {
  if (isConnected) return 'yes'
  return isMissing === false ? 'when needed' : 'no'
}

const columns: readonly Column<MemberView>[] = [
  { title: 'NODE', cell: member => member.name },
  { title: 'STATE', cell: member => member.state, as: 'state' },
  { title: 'CONNECTED', cell: connection },
  { title: 'VOTE', cell: member => member.vote },
  { title: 'WHY', cell: member => member.voteReason ?? member.seat, as: 'text' },
  { title: 'DISK', cell: member => (member.diskMs === null ? null : `${member.diskMs}ms`) },
  { title: 'INCARNATION', cell: member => member.incarnation, isWide: true },
  { title: 'ID', cell: member => member.id, isWide: true },
  { title: 'ADDRESSES', cell: member => member.addresses.join(', '), as: 'text' },
]

/** The leader alone knows why; where it cannot be asked, the list is as good without. */
const withReasons = async (
  items: readonly MemberView[],
  { leader, node }: StatusView,
  { client }: CommandContext,
): Promise<readonly MemberView[]> => {
  if (leader === null || leader === node) return items
  const told = await client
    .with({ node: leader })
    .members()
    .catch(() => [])
  const reasons = new Map(told.map(member => [member.id, member.voteReason ?? member.seat]))
  return items.map(member => {
    const voteReason = reasons.get(member.id) ?? null
    return { ...member, voteReason, seat: voteReason }
  })
}

const outlook = ({ voters, hasQuorum, toleratesCount, failureTolerance }: StatusView): string => {
  const tolerated = failureTolerance ?? toleratesCount
  const majority = Math.floor(voters.length / 2) + 1
  const count = `${voters.length} ${voters.length === 1 ? 'node votes' : 'nodes vote'}, ${majority} must agree`
  if (!hasQuorum)
    return `${count}: they do not. Nothing can be decided until they do, or until you run on a surviving node: tutti recover`
  return `${count}: you can lose ${tolerated === 0 ? 'none of them' : `${tolerated} more at once`}`
}

/** What isn't automatic if a region fails. With three regions this is over as soon as the voters are spread. */
const regionOutlook = ({ criticalRegion, hasQuorum }: StatusView): readonly string[] => {
  const [other, ...more] = criticalRegion?.others ?? []
  if (!hasQuorum || criticalRegion == null || other === undefined || more.length > 0) return []
  return [
    `if region ${escapeLine(criticalRegion.name)} fails, writes stop until it is back, or until you run in region ${escapeLine(other)}: tutti recover`,
    'a single small node in a third region makes this automatic',
  ]
}

export const command: Command = {
  examples: ['tutti members'],
  async run(_call, session) {
    const status = await session.client.status()
    const items = await withReasons(await session.client.members(), status, session)
    await print({ items, columns, name: member => member.name, empty: 'no members' }, session)
    if (session.format === 'table' || session.format === 'wide')
      session.terminal.note(`${[outlook(status), ...regionOutlook(status)].join('\n')}\n`)
  },
}
