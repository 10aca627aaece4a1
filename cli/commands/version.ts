/** `tutti version`: shows the version of the CLI, and of the node if one is reachable. */
import type { Command } from '../command.ts'
import { print } from '../output/list.ts'

export const command: Command = {
  examples: ['tutti version'],
  timeoutMs: 3000,
  async run(_call, session) {
    const client = session.settings.version
    const node = await session.client.version().then(
      response => response.version,
      () => null,
    )
    const columns = [
      { title: 'TUTTI', cell: () => client },
      { title: 'NODE', cell: () => node ?? 'not reachable' },
      { title: 'NODE.JS', cell: () => process.version },
    ]
    const item = { version: client, node, nodejs: process.version }
    await print({ items: [item], columns, name: () => client, empty: '' }, session)
  },
}
