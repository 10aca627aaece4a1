/** `tutti top`: shows nodes and pods sorted by resource usage, refreshed every second. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import type { ContainerStatsView, NodeStatsView } from '../../node/dialects/native/schema/stats.ts'
import { type Command, option } from '../command.ts'
import { type Column, print } from '../output/list.ts'
import { watchScreen } from '../output/live.ts'
import { containerColumns, nodeColumns } from '../output/resource-usage.ts'
import { table } from '../output/table.ts'
import { progressText } from '../output/update-text.ts'

type Row = ContainerStatsView | NodeStatsView
type Order = { readonly key: string; readonly title: string; compare(a: Row, b: Row): number }

const nameOf = (row: Row): string => ('pod' in row ? row.pod : row.node)
const byName = (a: Row, b: Row): number => nameOf(a).localeCompare(nameOf(b), undefined, { numeric: true })
const descending =
  (field: 'cpuMillis' | 'memoryBytes') =>
  (a: Row, b: Row): number =>
    (b[field] ?? -1) - (a[field] ?? -1) || byName(a, b)

const ORDERS: readonly [Order, ...Order[]] = [
  { key: 'c', title: 'cpu', compare: descending('cpuMillis') },
  { key: 'm', title: 'memory', compare: descending('memoryBytes') },
  { key: 'n', title: 'name', compare: byName },
]

const updateColumns: readonly Column<WorkloadView>[] = [
  { title: 'WORKLOAD', cell: ({ name }) => name },
  { title: 'READY', cell: ({ healthy, wanted }) => `${healthy}/${wanted}` },
  { title: 'PROGRESS', cell: progressText, as: 'text' },
]

export const command: Command = {
  options: [option('--sort <order>', 'sort order', { choices: ORDERS.map(({ title }) => title) })],
  examples: ['tutti top', 'tutti top --sort memory'],
  isEndless: () => true,
  async run({ flags }, session) {
    const { client, terminal, style, format } = session
    let order = ORDERS.find(({ title }) => title === flags.text('sort')) ?? ORDERS[0]
    let nodes: readonly NodeStatsView[] = []
    let containers: readonly ContainerStatsView[] = []
    let updated: readonly WorkloadView[] = []
    const fetch = async (): Promise<void> => {
      const [nodeStats, containerStats, workloads] = await Promise.all([
        client.nodeStats(),
        client.stats([]),
        client.workloads(),
      ])
      nodes = nodeStats
      containers = containerStats
      updated = workloads.filter(workload => progressText(workload) !== null)
    }
    const lines = (): string[] => [
      ...table(nodeColumns, nodes.toSorted(order.compare), { style }),
      '',
      ...(updated.length === 0
        ? []
        : [...table(updateColumns, updated, { style, widthMax: terminal.columns() ?? 1000 }), '']),
      ...(containers.length === 0
        ? ['no running containers']
        : table(containerColumns(containers), containers.toSorted(order.compare), { style })),
    ]
    await fetch()
    if (format !== 'table' && format !== 'wide') {
      const items: readonly Row[] = [...nodes, ...containers].sort(order.compare)
      return print({ items, columns: [], name: nameOf, empty: '' }, session)
    }
    if (!terminal.isInputTTY || !terminal.isOutputTTY) return terminal.write(`${lines().join('\n')}\n`)
    const help = () =>
      style.paint(
        'dim',
        `by ${order.title}    ${ORDERS.map(({ key, title }) => `${key} ${title}`).join('  ')}  q quit`,
      )
    await watchScreen(session, {
      fetch,
      lines: () => [help(), '', ...lines()],
      onKey(key) {
        const chosen = ORDERS.find(each => each.key === key)
        order = chosen ?? order
        return chosen !== undefined
      },
    })
  },
}
