/**
 * Structured logging. Use `error` when an operator must act, `warn` for what may become an error, `info` for a rare
 * change of state, and `debug` for everything else.
 */
import { mkdirSync, openSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { pino } from 'pino'
import { Failure, messageOf } from './errors.ts'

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

type LogWriter = (line: string) => void

/** Creates a logger that passes one JSON line for each record to `write`. By default it writes to stderr. */
export const createLog = (options: { readonly level: LogLevel; readonly write?: LogWriter }): Log => {
  const { level, write = openLogWriter(null) } = options
  return wrap(pino({ level, redact: REDACTED_PATHS, base: null }, { write }))
}

const STANDARD_ERROR = 2

const openFile = (path: string): number => {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    return openSync(path, 'a', 0o600)
  } catch (thrown) {
    throw new Failure('E_DISK_FAILED', {
      message: `the log file ${path} cannot be opened`,
      why: messageOf(thrown),
      try: 'tutti start --log-file PATH in a writable directory',
    })
  }
}

/**
 * Opens the file at `path`, or stderr if it is null. Writes each line synchronously, and drops it on an error. So a
 * full disk or a closed pipe neither crashes nor blocks the node. Pino's own destination throws on a full disk, and
 * waits for a slow reader.
 */
export const openLogWriter = (path: string | null): LogWriter => {
  const file = path === null ? STANDARD_ERROR : openFile(path)
  return line => {
    try {
      writeSync(file, line)
    } catch {
      // The next line may succeed.
    }
  }
}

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
