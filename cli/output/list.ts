/** Prints lists, once or in watch mode. Watch mode appends changed rows and never redraws, like `kubectl get -w`. */
import { Failure } from '../../node/diagnostics/errors.ts'
import {
  type ArgumentSpec,
  type Call,
  type Command,
  type CommandContext,
  type OptionSpec,
  option,
} from '../command.ts'
import { asTyped } from '../own-name.ts'
import { escapeLine } from './escape.ts'
import { type Format, formatList, isForPeople, type ListView } from './format.ts'

export type { Column } from './table.ts'

export const WATCH_OPTION: OptionSpec = option('-w, --watch', 'watch for changes')

// Debounces events, so that one fetch serves a whole burst.
const DEBOUNCE_MS = 100

type ListSource<Item> = Omit<ListView<Item>, 'items' | 'columns'> & {
  /** The columns, or a function that chooses them from the first response. */
  readonly columns: ListView<Item>['columns'] | ((items: readonly Item[]) => ListView<Item>['columns'])
  fetch(): Promise<readonly Item[]>
  /** Throws if a requested item does not exist. Called once, with the first response. */
  check?(items: readonly Item[]): Promise<void> | void
}

/** Prints the list, and with `--watch` its changes until the signal aborts. */
export const showList = async <Item>(
  source: ListSource<Item>,
  call: Call,
  session: CommandContext,
): Promise<number> => {
  const items = await source.fetch()
  await source.check?.(items)
  const columns = typeof source.columns === 'function' ? source.columns(items) : source.columns
  const widths: number[] = []
  const isWatch = call.flags.is('watch')
  const format: Format = isWatch && session.format === 'json' ? 'jsonl' : session.format
  await print({ ...source, columns, items }, session, { format, widths, hasHeader: true })
  if (!isWatch) return 0
  let known = new Map(items.map(item => [keyOf(source, item), contentOf(item)]))
  for await (const _ of bursts(session)) {
    const now = await source.fetch()
    const changed = now.filter(item => known.get(keyOf(source, item)) !== contentOf(item))
    if (changed.length > 0)
      await print({ ...source, columns, items: changed }, session, { format, widths, hasHeader: false })
    const keys = new Set(now.map(item => keyOf(source, item)))
    const gone = [...known.keys()].filter(key => !keys.has(key))
    if (gone.length > 0 && isForPeople(format)) {
      await session.terminal.write(
        gone.map(key => `${escapeLine(key.split('\0')[0] ?? '')}  gone\n`).join(''),
      )
    }
    known = new Map(now.map(item => [keyOf(source, item), contentOf(item)]))
  }
  return 0
}

/** Defines a list command that supports `--watch`. */
export const listCommand = <Item>(
  argument: ArgumentSpec | null,
  examples: readonly string[],
  sourceOf: (args: readonly string[], session: CommandContext) => ListSource<Item>,
): Command => ({
  arguments: argument === null ? [] : [argument],
  options: [WATCH_OPTION],
  examples,
  isEndless: flags => flags.is('watch'),
  run: (call, session) => showList(sourceOf(call.args, session), call, session),
})

/** Prints a list that has already been fetched. */
export const print = async <Item>(
  view: ListView<Item>,
  session: CommandContext,
  options: { readonly format?: Format; readonly widths?: number[]; readonly hasHeader?: boolean } = {},
): Promise<void> => {
  const text = await formatList(view, {
    format: session.format,
    style: session.style,
    widthMax: session.terminal.columns(),
    ...options,
  })
  if (text !== '') await session.terminal.write(`${text}\n`)
  else if (isForPeople(session.format)) session.terminal.note(`${asTyped(view.empty, session.ownName)}\n`)
}

/** Prints one object: as `lines` in the table formats, and in full in the machine-readable formats. */
export const printOne = async (
  item: object,
  name: string,
  lines: () => readonly string[] | Promise<readonly string[]>,
  session: CommandContext,
): Promise<void> => {
  if (isForPeople(session.format)) await session.terminal.write(`${(await lines()).join('\n')}\n`)
  else await print({ items: [item], columns: [], name: () => name, empty: '' }, session)
}

/** The identity of a row. Includes the node and id, because a replacement pod has the same name. */
const keyOf = <Item>(source: ListSource<Item>, item: Item): string => {
  const { id, node } = item as { readonly id?: string | null; readonly node?: string | null }
  return `${source.name(item)}${node == null ? '' : ` @${node}`}\0${id ?? ''}`
}

/** Fields that differ on every fetch, and do not count as a change. */
const VOLATILE_FIELDS: ReadonlySet<string> = new Set([
  'ageMs',
  'probationMs',
  'podsKeptMs',
  'lastWriteMs',
  'usualWriteMs',
  'worstWriteMs',
])

const contentOf = (item: unknown): string =>
  JSON.stringify(item, (key, value) => (VOLATILE_FIELDS.has(key) ? undefined : value))

/** Yields once per burst of cluster events. */
async function* bursts(session: CommandContext): AsyncGenerator<void> {
  let isDirty = false
  let ended: unknown = null
  let wake = (): void => {}
  const listen = async (): Promise<void> => {
    for await (const _ of session.client.events({ follow: true })) {
      isDirty = true
      wake()
    }
    throw new Failure('E_UNREACHABLE', 'the node closed the event stream')
  }
  listen().catch(thrown => {
    ended = thrown
    wake()
  })
  for (;;) {
    if (!isDirty && ended === null)
      await new Promise<void>(resolve => {
        wake = resolve
      })
    if (ended !== null) throw ended
    await new Promise(resolve => setTimeout(resolve, DEBOUNCE_MS))
    isDirty = false
    yield
  }
}
