/** `tutti dig`: resolves a DNS name as a pod would. */
import type { NameView } from '../../../node/dialects/native/schema/names.ts'
import { argument, type Command, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { type Column, showList } from '../../output/list.ts'

const columns: readonly Column<NameView>[] = [
  { title: 'NAME', cell: record => record.name },
  { title: 'TYPE', cell: record => record.type },
  { title: 'LEADS TO', cell: record => record.value },
  { title: 'OF', cell: record => record.owner },
  { title: 'VALID', cell: record => `${record.ttlSeconds}s` },
]

export const command: Command = {
  arguments: [argument('name', 'DNS name: web, web.shop, 2.web', 'one', { completes: 'service' })],
  options: [
    option('--from <workload>', 'resolve as a pod of this workload; default: in the default namespace'),
    option('--type <type>', 'record type: A, AAAA, CNAME, PTR, SRV or ANY; default: A'),
  ],
  examples: ['tutti dig web', 'tutti dig db --from shop/web', 'tutti dig _http._tcp.web --type SRV'],
  run(call, session) {
    const [name = ''] = call.args
    const [from, type] = [call.flags.text('from'), call.flags.text('type')?.toUpperCase() ?? 'A']
    return showList(
      {
        columns,
        name: record => `${record.name} ${record.value}`,
        empty: `${escapeLine(name)} exists, but has no record of type ${escapeLine(type)}`,
        fetch: () => session.client.resolveName({ name, from, type }),
      },
      call,
      session,
    )
  },
}
