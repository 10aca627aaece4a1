/** A full-screen view that refreshes every second until the user presses q. */
import { setTimeout as wait } from 'node:timers/promises'
import type { WriteStream } from 'node:tty'
import { failureOf } from '../../node/diagnostics/errors.ts'
import type { CommandContext } from '../command.ts'
import { escapeLine } from './escape.ts'
import { borrowInput } from './input.ts'
import type { Streams } from './terminal.ts'

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l'
const LEAVE = '\u001b[?7h\u001b[?25h\u001b[?1049l'
const HOME = '\u001b[H'
const END_OF_LINE = '\u001b[K'
const END_OF_SCREEN = '\u001b[J'
const CTRL_C = '\u0003'

type Screen = {
  /** Draws as many lines as fit on the screen. */
  draw(lines: readonly string[]): void
  close(): void
}

type ScreenEvents = {
  /** Receives one key, or its escape sequence. Ctrl-C is reported as `q`. */
  onKey(key: string): void
  onResize(): void
}

/** Takes over the terminal. The terminal is restored on `close`, or when the process exits. */
const openScreen = (streams: Streams, { onKey, onResize }: ScreenEvents): Screen => {
  const output = streams.output as WriteStream
  const onData = (chunk: Buffer | string): void => {
    const keys = String(chunk)
    if (keys.startsWith('\u001b')) onKey(keys)
    else for (const key of keys) onKey(key === CTRL_C ? 'q' : key)
  }
  const close = (): void => {
    process.off('exit', close)
    output.off('resize', onResize)
    input.release()
    output.write(LEAVE)
  }
  // Restores the terminal even if an error terminates the process.
  process.once('exit', close)
  output.write(ENTER)
  const input = borrowInput(streams.input, { isRaw: true })
  input.source.on('data', onData)
  output.on('resize', onResize)
  return {
    draw(lines) {
      const visible = lines.slice(0, output.rows ?? lines.length)
      output.write(`${HOME}${visible.map(line => `${line}${END_OF_LINE}`).join('\r\n')}${END_OF_SCREEN}`)
    },
    close,
  }
}

const EVERY_MS = 1_000

export type LiveView = {
  /** Refreshes the data. If it throws, the error is shown above the previous data. */
  fetch(): Promise<void>
  lines(): readonly string[]
  /** Returns true to request a redraw. */
  onKey(key: string): boolean
}

export const watchScreen = async (
  { terminal, signal, style }: CommandContext,
  view: LiveView,
): Promise<void> => {
  const done = new AbortController()
  let error: string | null = null
  const draw = (): void => {
    const first = error === null ? [] : [style.paint('bad', escapeLine(error))]
    screen.draw([...first, ...view.lines()])
  }
  const screen = openScreen(terminal.streams, {
    onKey(key) {
      if (key === 'q') done.abort()
      else if (view.onKey(key)) draw()
    },
    onResize: draw,
  })
  const ended = AbortSignal.any([signal, done.signal])
  try {
    while (!ended.aborted) {
      draw()
      await wait(EVERY_MS, undefined, { signal: ended }).catch(() => undefined)
      if (ended.aborted) return
      try {
        await view.fetch()
        error = null
      } catch (thrown) {
        error = failureOf(thrown).message
      }
    }
  } finally {
    screen.close()
  }
}
