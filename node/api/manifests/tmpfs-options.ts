/** The tmpfs mount options that restrict access, in the syntax of Docker's clients. Pure. */
import { isTmpfsOption } from '../../../scheduler/index.ts'
import type { DocumentReader } from './document-reader.ts'

const MODE_DEFAULT = /^mode=0?1777$/

/**
 * Selects the `options` to store for a tmpfs mount. `mode=1777` is the default, and options such as `size` and `ro`
 * have their own fields.
 */
export const tmpfsOptionsOf = (all: readonly string[]): { readonly options?: readonly string[] } => {
  const options = [...new Set(all)].filter(option => isTmpfsOption(option) && !MODE_DEFAULT.test(option))
  return options.length === 0 ? {} : { options }
}

/** Whether the option is implemented, or only requests a tmpfs default. */
export const isKnownTmpfsOption = (option: string): boolean =>
  isTmpfsOption(option) || /^(?:|rw|ro|exec|suid|dev|size=.*)$/.test(option)

type TmpfsOptions = {
  /** The first option that Tutti does not support. */
  readonly unknown: string | undefined
  /** The last size, as written. */
  readonly size: string | undefined
  readonly restrictions: { readonly options?: readonly string[] }
  readonly access: { readonly readOnly?: true }
}

/** Parses the options after the path in `--tmpfs`, such as `rw,noexec,size=64m`. */
export const parseTmpfsOptions = (text: string): TmpfsOptions => {
  const all = text.split(',')
  return {
    unknown: all.find(option => !isKnownTmpfsOption(option)),
    size: all.findLast(option => option.startsWith('size='))?.slice('size='.length),
    restrictions: tmpfsOptionsOf(all),
    access: all.includes('ro') ? { readOnly: true } : {},
  }
}

/** Reads the Engine API's `TmpfsOptions`, such as `{ Mode: 448, Options: [["noexec"], ["uid", "5"]] }`. */
export const readTmpfsOptions = (fields: DocumentReader): { readonly options?: readonly string[] } => {
  const mode = fields.number('Mode', 0)
  const listed = fields.value('Options')
  return tmpfsOptionsOf([
    ...(mode === 0 ? [] : [`mode=${(mode & 0o7777).toString(8)}`]),
    ...(Array.isArray(listed) ? listed.map(option => [option].flat().join('=')) : []),
  ])
}

/** The reverse of `readTmpfsOptions`. */
export const writeTmpfsOptions = (options: readonly string[] = []) => {
  const mode = options.find(option => option.startsWith('mode='))
  return {
    Mode: mode === undefined ? null : Number.parseInt(mode.slice('mode='.length), 8),
    Options: options.filter(option => option !== mode).map(option => option.split('=')),
  }
}
