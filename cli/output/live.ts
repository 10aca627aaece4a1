/** Fetches and draws a view each second until a person presses q. */
import { setTimeout as wait } from 'node:timers/promises'
import type { WriteStream } from 'node:tty'
import { failureOf } from '../../node/diagnostics/errors.ts'
import type { CommandContext } from '../command.ts'
import { escapeLine } from './escape.ts'
import { borrowInput } from './input.ts'
import type { Streams } from './terminal.ts'

/** The second screen, without a cursor, and lines that are cut at its edge. */
const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l'
const LEAVE = '\u001b[?7h\u001b[?25h\u001b[?1049l'
const HOME = '\u001b[H'
const END_OF_LINE = '\u001b[K'
const END_OF_SCREEN = '\u001b[J'
const CTRL_C = '\u0003'

type Screen = {
  /** As many lines as fit. */
  draw(lines: readonly string[]): void
  close(): void
}

type ScreenEvents = {
  /** One key, or the code that the terminal sends for it. Ctrl-C is `q`. */
  onKey(key: string): void
  onResize(): void
}

/** Fills the terminal, which is as before when the view ends, however it ends. */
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
  // Also when an error ends the process.
  process.once('exit', close)
  output.write(ENTER)
  const input = borrowInput(streams.input, { isRaw: true })
  input.source.on('data', onData)
  output.on('resize', onResize)
  return {
    draw(lines) {
      const shown = lines.slice(0, output.rows ?? lines.length)
      output.write(`${HOME}${shown.map(line => `${line}${END_OF_LINE}`).join('\r\n')}${END_OF_SCREEN}`)
    },
    close,
  }
}

const EVERY_MS = 1_000

export type LiveView = {
  /** When it fails, the reason is shown above what was there before. */
  fetch(): Promise<void>
  lines(): readonly string[]
  /** True: draw again. */
  onKey(key: string): boolean
}

export const watchScreen = async (
  { terminal, signal, style }: CommandContext,
  view: LiveView,
): Promise<void> => {
  const done = new AbortController()
  let trouble: string | null = null
  const draw = (): void => {
    const first = trouble === null ? [] : [style.paint('bad', escapeLine(trouble))]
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
        trouble = null
      } catch (thrown) {
        trouble = failureOf(thrown).message
      }
    }
  } finally {
    screen.close()
  }
}
