/** Runs a command in a pseudo-terminal. Node cannot open one, so a native addon does. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { closeSync } from 'node:fs'
import { createRequire } from 'node:module'
import { ReadStream } from 'node:tty'
import { Failure, messageOf } from '../../../diagnostics/errors.ts'
import { atDefaultPriority } from '../priority.ts'

const require = createRequire(import.meta.url)

/** The part of the addon that is used here. It only creates the file descriptors, and Node does the rest. */
type Addon = {
  open(
    columns: number,
    rows: number,
  ): { readonly master: number; readonly slave: number; readonly pty: string }
  resize(master: number, columns: number, rows: number): void
}

const ADDONS: Readonly<Record<string, () => Addon>> = {
  x64: () => require('@lydell/node-pty-linux-x64/pty.node'),
  arm64: () => require('@lydell/node-pty-linux-arm64/pty.node'),
}

/** The terminal's size until the first resize. */
const COLUMNS = 80
const ROWS = 24

/**
 * Reopens the terminal by path, which makes it the new session's controlling terminal. Ctrl-C then reaches the
 * foreground process, and shells have job control. It also replaces the addon's non-blocking descriptor, which commands
 * do not expect.
 */
const TAKE_TERMINAL = 'exec "$@" 0<>"$0" 1>&0 2>&0'

export type TerminalCommand = {
  readonly child: ChildProcess
  /** The master side, for both output and input. It fails with EIO once no process has the terminal open. */
  readonly screen: ReadStream
  resize(columns: number, rows: number): void
}

/** Throws E_INVALID if this machine cannot open a terminal. */
export const spawnInTerminal = (
  command: readonly string[],
  options: Pick<SpawnOptions, 'cwd' | 'env'>,
): TerminalCommand => {
  const addon = loadAddon()
  const { master, slave, pty } = addon.open(COLUMNS, ROWS)
  const child = atDefaultPriority(() =>
    spawn('/bin/sh', ['-c', TAKE_TERMINAL, pty, ...command], {
      ...options,
      env: { TERM: 'xterm', ...options.env },
      detached: true,
      stdio: [slave, slave, slave],
    }),
  )
  closeSync(slave)
  const screen = new ReadStream(master)
  return {
    child,
    screen,
    resize(columns, rows) {
      if (!screen.destroyed && columns > 0 && rows > 0) addon.resize(master, columns, rows)
    },
  }
}

const loadAddon = (): Addon => {
  try {
    const load = ADDONS[process.arch]
    if (load === undefined) throw new Error(`there is no addon for ${process.arch}`)
    return load()
  } catch (cause) {
    throw new Failure(
      'E_INVALID',
      {
        message: 'this node cannot open a terminal',
        why: messageOf(cause),
        try: 'run the command without a terminal: without -t',
      },
      { cause },
    )
  }
}
