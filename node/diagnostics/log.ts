/**
 * Structured logging. Use `error` when an operator must act, `warn` for what may become an error, `info` for a rare
 * change of state, and `debug` for everything else.
 */
import { mkdirSync, openSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { pino } from 'pino'

export type Fields = Readonly<Record<string, unknown>>

export type Log = {
  error(message: string, fields?: Fields): void
  warn(message: string, fields?: Fields): void
  info(message: string, fields?: Fields): void
  debug(message: string, fields?: Fields): void
  child(fields: Fields): Log
}

export type LogLevel = 'error' | 'warn' | 'info' | 'debug' | 'silent'

const REDACTED_PATHS = [
  'token',
  'secret',
  'authorization',
  'privateKey',
  '*.token',
  '*.secret',
  '*.privateKey',
]

/** Creates a logger that writes JSON lines to `file`, or by default to stderr. */
export const createLog = (options: { readonly level: LogLevel; readonly file?: string }): Log => {
  const target = sink(options.file === undefined ? STANDARD_ERROR : openFile(options.file))
  return wrap(pino({ level: options.level, redact: REDACTED_PATHS, base: null }, target))
}

const STANDARD_ERROR = 2

const openFile = (path: string): number => {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  return openSync(path, 'a', 0o600)
}

/**
 * Writes each line synchronously, and drops it on an error. So a full disk or a closed pipe neither crashes nor blocks
 * the node. Pino's own destination throws on a full disk, and waits for a slow reader.
 */
const sink = (file: number): { write(line: string): void } => ({
  write(line) {
    try {
      writeSync(file, line)
    } catch {
      // The next line may succeed.
    }
  },
})

type Target = {
  [Level in 'error' | 'warn' | 'info' | 'debug']: (fields: object, message: string) => void
} & { child(fields: object): Target }

const wrap = (target: Target): Log => ({
  error: (message, fields = {}) => target.error(fields, message),
  warn: (message, fields = {}) => target.warn(fields, message),
  info: (message, fields = {}) => target.info(fields, message),
  debug: (message, fields = {}) => target.debug(fields, message),
  child: fields => wrap(target.child(fields)),
})

/** A no-op logger for tests and simulation. */
export const silentLog: Log = { error() {}, warn() {}, info() {}, debug() {}, child: () => silentLog }
