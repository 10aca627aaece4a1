/** `tutti top`: nodes and pods by what they use, drawn again each second. */
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import type { ContainerStatsView, NodeStatsView } from '../../node/dialects/native/stats/schema.ts'
import { type Command, option } from '../command.ts'
import { type Column, print } from '../output/list.ts'
import { watchScreen } from '../output/live.ts'
import { table } from '../output/table.ts'
import { progressText } from '../output/update-text.ts'
import { containerColumns, nodeColumns } from '../output/use.ts'

type Row = ContainerStatsView | NodeStatsView
type Order = { readonly key: string; readonly title: string; compare(a: Row, b: Row): number }

const nameOf = (row: Row): string => ('pod' in row ? row.pod : row.node)
const byName = (a: Row, b: Row): number => nameOf(a).localeCompare(nameOf(b), undefined, { numeric: true })
const most =
  (field: 'cpuMillis' | 'memoryBytes') =>
  (a: Row, b: Row): number =>
    (b[field] ?? -1) - (a[field] ?? -1) || byName(a, b)

const ORDERS: readonly [Order, ...Order[]] = [
  { key: 'c', title: 'cpu', compare: most('cpuMillis') },
  { key: 'm', title: 'memory', compare: most('memoryBytes') },
  { key: 'n', title: 'name', compare: byName },
]

const updateColumns: readonly Column<WorkloadView>[] = [
  { title: 'WORKLOAD', cell: ({ name }) => name },
  { title: 'READY', cell: ({ healthy, wanted }) => `${healthy}/${wanted}` },
  { title: 'PROGRESS', cell: progressText, as: 'text' },
]

export const command: Command = {
  options: [option('--sort <order>', 'what comes first', { choices: ORDERS.map(({ title }) => title) })],
  examples: ['tutti top', 'tutti top --sort memory'],
  isEndless: () => true,
  async run({ flags }, session) {
    const { client, terminal, style, format } = session
    let order = ORDERS.find(({ title }) => title === flags.text('sort')) ?? ORDERS[0]
    let nodes: readonly NodeStatsView[] = []
    let containers: readonly ContainerStatsView[] = []
    let updated: readonly WorkloadView[] = []
    const fetch = async (): Promise<void> => {
      const [ofNodes, ofContainers, workloads] = await Promise.all([
        client.nodeStats(),
        client.stats([]),
        client.workloads(),
      ])
      nodes = ofNodes
      containers = ofContainers
      updated = workloads.filter(workload => progressText(workload) !== null)
    }
    const lines = (): string[] => [
      ...table(nodeColumns, nodes.toSorted(order.compare), { style }),
      '',
      ...(updated.length === 0
        ? []
        : [...table(updateColumns, updated, { style, widthMax: terminal.columns() ?? 1000 }), '']),
      ...(containers.length === 0
        ? ['no containers run']
        : table(containerColumns(containers), containers.toSorted(order.compare), { style })),
    ]
    await fetch()
    if (format !== 'table' && format !== 'wide') {
      const items: readonly Row[] = [...nodes, ...containers].sort(order.compare)
      await print({ items, columns: [], name: nameOf, empty: '' }, session)
      return
    }
    if (!terminal.isInputTTY || !terminal.isOutputTTY) {
      await terminal.write(`${lines().join('\n')}\n`)
      return
    }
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
