/** `tutti ps`: lists pods with their node, state and health. */
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import { podHealth, podState } from '../../node/dialects/native/schema/conditions.ts'
import { formatHostPort } from '../../node/transport/host-port.ts'
import type { PodPort } from '../../scheduler/index.ts'
import { pointToRuns } from '../batch/runs-text.ts'
import { argument, type Command, option } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { type Column, showList, WATCH_OPTION } from '../output/list.ts'
import { age } from '../output/time.ts'
import { checkTargets, podFilter, resolveTargets } from '../target.ts'

const portText = (address: string | null, port: PodPort): string => {
  const inner = port.container === 0 ? '' : `->${port.container}`
  const outer = formatHostPort({ host: address ?? '*', port: port.host })
  return `${outer}${inner}${port.protocol === 'udp' ? '/udp' : ''}`
}

const columns: readonly Column<PodView>[] = [
  { title: 'NAME', cell: pod => pod.name },
  { title: 'NODE', cell: pod => pod.node },
  { title: 'STATE', cell: podState, as: 'state' },
  { title: 'HEALTH', cell: podHealth, as: 'state' },
  { title: 'RESTARTS', cell: pod => pod.restarts },
  { title: 'AGE', cell: pod => age(pod.ageMs) },
  { title: 'PORTS', cell: pod => pod.ports.map(port => portText(pod.address, port)).join(', ') },
  { title: 'ID', cell: pod => pod.id, isWide: true },
  { title: 'GEN', cell: pod => pod.generation, isWide: true },
  {
    title: 'IMAGE',
    cell: pod => pod.containers.flatMap(each => each.image ?? []).join(', '),
    isWide: true,
  },
  { title: 'OWN ADDRESS', cell: pod => pod.ownAddress ?? null, isWide: true },
  { title: 'REASON', cell: pod => pod.reason ?? '', as: 'text' },
]

export const command: Command = {
  arguments: [
    argument('target', 'web, web.2, web@ash, node/ash, or a project', 'any', {
      completes: 'target',
      takesProject: true,
    }),
  ],
  options: [option('-a, --all', 'include terminated pods'), WATCH_OPTION],
  examples: ['tutti ps', 'tutti ps shop', 'tutti ps web@ash -o json', 'tutti ps -w web'],
  isEndless: flags => flags.is('watch'),
  async run(call, session) {
    const { flags } = call
    const args = await resolveTargets(call.args, session)
    let isEmpty = false
    const code = await showList(
      {
        columns,
        name: pod => pod.name,
        empty:
          args.length === 0
            ? 'no pods. Start some: tutti run --name web --count 3 IMAGE'
            : `no pods of ${args.map(escapeLine).join(', ')}`,
        check: pods => checkTargets(args, pods, session),
        fetch: async () => {
          const pods = await session.client.pods({ all: flags.is('all') })
          const matching = args.length === 0 ? pods : pods.filter(podFilter(args, pods))
          isEmpty = matching.length === 0
          return matching
        },
      },
      call,
      session,
    )
    if (isEmpty) await pointToRuns(args, session)
    return code
  },
}
