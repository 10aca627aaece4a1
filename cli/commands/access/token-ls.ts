/** `tutti token ls`: lists tokens. Their secrets are not shown, because no node stores them. */
import type { TokenView } from '../../../node/dialects/native/schema/access.ts'
import type { Command } from '../../command.ts'
import { type Column, print } from '../../output/list.ts'

const columns: readonly Column<TokenView>[] = [
  { title: 'ID', cell: token => token.id },
  { title: 'KIND', cell: token => token.kind },
  { title: 'STATE', cell: token => token.state, as: 'state' },
  { title: 'USES LEFT', cell: token => token.usesLeft ?? 'any' },
  { title: 'NAME', cell: token => token.name },
  { title: 'ROLE', cell: token => (token.kind === 'api' ? token.role : null) },
  { title: 'NAMESPACE', cell: token => token.namespace },
  { title: 'ALLOWED', cell: token => token.grants.join(', ') || null },
  { title: 'EXPIRES', cell: token => token.expiresAt },
]

export const command: Command = {
  examples: ['tutti token ls'],
  async run(_call, session) {
    const items = await session.client.tokens()
    await print(
      { items, columns, name: token => token.id, empty: 'no tokens. Create one: tutti token create' },
      session,
    )
  },
}
