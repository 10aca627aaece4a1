/**
 * A terminal that records its output, and a function that runs CLI commands in this process against a node's socket.
 */
import { Readable, Writable } from 'node:stream'
import { invoke } from '../../cli/invoke.ts'
import type { Streams, Terminal } from '../../cli/output/terminal.ts'
import type { Environment } from '../../cli/settings.ts'

export type CliResult = { readonly code: number; readonly out: string; readonly err: string }

export type TerminalOptions = {
  readonly isTTY?: boolean
  /** The content of stdin, or the user's reply to a prompt. */
  readonly input?: string
  readonly columns?: number
}

export class FakeTerminal implements Terminal {
  out = ''
  err = ''
  readonly isInputTTY: boolean
  readonly isOutputTTY: boolean
  readonly isErrorTTY: boolean
  readonly #options: TerminalOptions

  constructor(options: TerminalOptions = {}) {
    this.#options = options
    this.isInputTTY = options.isTTY === true
    this.isOutputTTY = options.isTTY === true
    this.isErrorTTY = options.isTTY === true
  }

  columns(): number | undefined {
    return this.#options.isTTY === true ? (this.#options.columns ?? 120) : undefined
  }

  get streams(): Streams {
    const into = (keep: (text: string) => void) =>
      new Writable({
        write: (chunk: Buffer, _encoding, done) => {
          keep(chunk.toString())
          done()
        },
      })
    return {
      input: Readable.from([Buffer.from(this.#options.input ?? '')]),
      output: into(text => {
        this.out += text
      }),
      error: into(text => {
        this.err += text
      }),
    }
  }

  async write(text: string): Promise<void> {
    this.out += text
  }

  note(text: string): void {
    this.err += text
  }

  async readAll(): Promise<string> {
    return this.#options.input ?? ''
  }

  async ask(question: string): Promise<string | null> {
    if (!this.isInputTTY) return null
    this.err += question
    return this.#options.input ?? ''
  }
}

export type TuttiOptions = TerminalOptions & {
  readonly environment?: Environment
  readonly node?: string
  readonly signal?: AbortSignal
  readonly terminal?: FakeTerminal
}

/** Runs `tutti ARGV…` against the node on the socket. */
export const tutti = async (
  socket: string,
  argv: readonly string[],
  options: TuttiOptions = {},
): Promise<CliResult> => {
  const terminal = options.terminal ?? new FakeTerminal(options)
  const host = {
    terminal,
    environment: { TUTTI_CONNECT: `unix:${socket}`, ...options.environment },
    isRoot: false,
    node: options.node ?? null,
  }
  const code = await invoke(argv, host, options.signal ?? new AbortController().signal)
  return { code, out: terminal.out, err: terminal.err }
}
