/** Renders a list in each output format: tables for users, and JSON, JSON Lines, YAML or names for programs. */
import type { API_VERSION } from '../../node/dialects/native/schema/api.ts'
import { escapeJson, escapeLine } from './escape.ts'
import type { Style } from './style.ts'
import { type Column, table } from './table.ts'

export const FORMATS = ['table', 'wide', 'json', 'jsonl', 'yaml', 'name'] as const
export type Format = (typeof FORMATS)[number]

export const isForPeople = (format: Format): boolean => format === 'table' || format === 'wide'

const VERSION: typeof API_VERSION = 'tutti/v1'

export type ListView<Item> = {
  readonly items: readonly Item[]
  readonly columns: readonly Column<Item>[]
  /** The item's name, in the form that other commands accept. */
  name(item: Item): string
  /** The message shown instead of an empty table. */
  readonly empty: string
}

export type FormatOptions = {
  readonly format: Format
  readonly style: Style
  readonly widthMax?: number | undefined
  readonly hasHeader?: boolean
  readonly widths?: number[]
}

/** Returns the text without a final newline. An empty list gives an empty string, except in JSON and YAML. */
export const formatList = async <Item>(view: ListView<Item>, options: FormatOptions): Promise<string> => {
  switch (options.format) {
    case 'table':
    case 'wide':
      return table(view.columns, view.items, {
        style: options.style,
        isWide: options.format === 'wide',
        hasHeader: options.hasHeader ?? true,
        ...(options.widths === undefined ? {} : { widths: options.widths }),
        ...(options.widthMax === undefined || options.format === 'wide'
          ? {}
          : { widthMax: options.widthMax }),
      }).join('\n')
    case 'json':
      return escapeJson(JSON.stringify({ apiVersion: VERSION, items: view.items }, null, 2))
    case 'jsonl':
      return view.items.map(item => escapeJson(JSON.stringify(item))).join('\n')
    case 'yaml':
      // Imported lazily, because the yaml package is slow to load.
      return (await import('./yaml.ts')).yamlOf({ apiVersion: VERSION, items: view.items })
    case 'name':
      return view.items.map(item => escapeLine(view.name(item))).join('\n')
  }
}
