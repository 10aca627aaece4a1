/** `tutti stats`: shows the resource usage of containers, once or live. */
import type { ContainerStatsView } from '../../node/dialects/native/schema/stats.ts'
import { argument, type Command, type CommandContext, option } from '../command.ts'
import { print } from '../output/list.ts'
import { watchScreen } from '../output/live.ts'
import { containerColumns } from '../output/resource-usage.ts'
import { table } from '../output/table.ts'

const isLive = ({ terminal, format }: CommandContext): boolean =>
  terminal.isInputTTY && terminal.isOutputTTY && (format === 'table' || format === 'wide')

const byName = (a: ContainerStatsView, b: ContainerStatsView): number =>
  a.pod.localeCompare(b.pod, undefined, { numeric: true }) || a.container.localeCompare(b.container)

export const command: Command = {
  arguments: [argument('target', 'web, web.2, web@ash or a pod id', 'any', { completes: 'target' })],
  options: [option('--no-stream', 'print once; default when the output is not a terminal')],
  examples: ['tutti stats', 'tutti stats web --no-stream', 'tutti stats -o json'],
  isEndless: flags => flags.is('stream'),
  async run({ args, flags }, session) {
    const { client, style } = session
    const fetch = async () => [...(await client.stats(args))].sort(byName)
    const show = async (items: readonly ContainerStatsView[]): Promise<number> => {
      const columns = containerColumns(items)
      await print({ items, columns, name: each => each.pod, empty: 'no running containers' }, session)
      return 0
    }
    if (!flags.is('stream') || !isLive(session)) return show(await fetch())
    let last = await fetch()
    await watchScreen(session, {
      fetch: async () => {
        last = await fetch()
      },
      lines: () => table(containerColumns(last), last, { style }),
      onKey: () => false,
    })
    // Leaves the last values on the screen, as `docker stats` does.
    return show(last)
  },
}
