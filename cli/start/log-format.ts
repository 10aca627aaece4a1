/** Formats the records of the daemon's log: JSON or text, with a priority prefix for the systemd journal. */
import { fstatSync } from 'node:fs'
import { escapeJson, escapeLine } from '../output/escape.ts'
import type { Style, Tone } from '../output/style.ts'

/** Pino's numbers for the levels. Log parsers depend on them. */
export const LEVELS = { debug: 20, info: 30, warn: 40, error: 50 } as const

export type LogRecord = {
  readonly level: number
  /** Milliseconds since the Unix epoch. */
  readonly time: number
  readonly msg: string
  readonly [field: string]: unknown
}

export type LogDestination = 'terminal' | 'journal' | 'file'

export type LogFormat = {
  readonly encoding: 'json' | 'text'
  /** `file` includes pipes. */
  readonly destination: LogDestination
  readonly style: Style
}

type Severity = { readonly name: string; readonly tone: Tone; readonly priority: number }

/** `priority` is the syslog priority, which journald reads from a `<N>` prefix (sd-daemon(3)). */
const severityOf = (level: number): Severity => {
  if (level >= LEVELS.error) return { name: 'error', tone: 'bad', priority: 3 }
  if (level >= LEVELS.warn) return { name: 'warn', tone: 'busy', priority: 4 }
  if (level >= LEVELS.info) return { name: 'info', tone: 'accent', priority: 6 }
  return { name: 'debug', tone: 'dim', priority: 7 }
}

/** Returns exactly one line, with its newline. */
export const formatRecord = (record: LogRecord, format: LogFormat): string => {
  const prefix = format.destination === 'journal' ? `<${severityOf(record.level).priority}>` : ''
  const line = format.encoding === 'json' ? escapeJson(JSON.stringify(record)) : formatText(record, format)
  return `${prefix}${line}\n`
}

const formatText = ({ level, time, msg, why, ...fields }: LogRecord, format: LogFormat): string => {
  const { style, destination } = format
  const { name, tone } = severityOf(level)
  const date = new Date(time)
  const timestamp = destination === 'terminal' ? date.toTimeString().slice(0, 8) : date.toJSON()
  return [
    // The journal has its own timestamps.
    ...(destination === 'journal' ? [] : [style.paint('dim', timestamp)]),
    style.paint(tone, name.padEnd('error'.length)),
    escapeLine(typeof why === 'string' ? `${msg}: ${why}` : msg),
    ...Object.entries(fields)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${style.paint('dim', `${escapeLine(key)}=`)}${formatValue(value)}`),
  ].join(' ')
}

const formatValue = (value: unknown): string => {
  if (typeof value === 'number') return String(Number(value.toFixed(Math.abs(value) < 10 ? 2 : 0)))
  if (typeof value === 'string' && /^[\w@./:+-]+$/.test(value)) return value
  return escapeJson(JSON.stringify(value))
}

/**
 * Whether the file descriptor is connected to the journal. JOURNAL_STREAM is `DEVICE:INODE` of that connection
 * (systemd.exec(5)). Its presence is not enough, because child processes inherit it after a redirection.
 */
export const isJournal = (descriptor: number, journalStream: string | undefined): boolean => {
  if (journalStream === undefined) return false
  const { dev, ino } = fstatSync(descriptor, { bigint: true })
  return journalStream === `${dev}:${ino}`
}
