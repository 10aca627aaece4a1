/** `tutti events`: lists cluster events, each with the index of the log entry that caused it. */
import type { EventView } from '../../node/dialects/native/schema/api.ts'
import { type Command, option } from '../command.ts'
import type { Format } from '../output/format.ts'
import { type Column, print } from '../output/list.ts'
import { clock } from '../output/time.ts'

const columns: readonly Column<EventView>[] = [
  { title: 'TIME', cell: event => clock(event.at) },
  { title: 'INDEX', cell: event => event.index },
  { title: 'SUBJECT', cell: event => event.subject },
  { title: 'WHAT', cell: event => event.verb, as: 'state' },
  { title: 'TEXT', cell: event => event.text || ' ', as: 'text' },
]

const view = { columns, name: (event: EventView): string => event.subject, empty: 'no events' }

export const command: Command = {
  options: [option('-f, --follow', 'stream new events'), option('--from <index>', 'start at this log index')],
  examples: ['tutti events -f', 'tutti events --from 200 -o jsonl'],
  isEndless: flags => flags.is('follow'),
  async run(call, session) {
    const from = call.flags.whole('from')
    const isFollow = call.flags.is('follow')
    const events = session.client.events({ follow: isFollow, ...(from === null ? {} : { from }) })
    if (!isFollow) return print({ ...view, items: await Array.fromAsync(events) }, session)
    const format: Format = session.format === 'json' ? 'jsonl' : session.format
    const widths = [10, 5, 14, 12]
    let hasHeader = true
    for await (const event of events) {
      await print({ ...view, items: [event] }, session, { format, widths, hasHeader })
      hasHeader = false
    }
  },
}
