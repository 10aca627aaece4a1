/** What a verb is: the one shape that the command line, the shell and completion share. */
import { parseMemory } from '../node/api/manifests/quantities.ts'
import { Failure } from '../node/diagnostics/errors.ts'
import type { Client } from './client/client.ts'
import type { Format } from './output/format.ts'
import type { Style } from './output/style.ts'
import type { Terminal } from './output/terminal.ts'
import { parseDuration } from './output/time.ts'

/** What a place on the command line can be completed with: names of the live cluster, or files of this machine. */
export type LiveKind =
  | 'workload'
  | 'project'
  | 'scaling'
  | 'pod'
  | 'node'
  | 'target'
  | 'token'
  | 'config'
  | 'secret'
  | 'service'
  | 'file'

export type OptionSpec = {
  /** Commander's notation: `-n, --name <name>`. */
  readonly flags: string
  readonly description: string
  readonly choices?: readonly string[]
  readonly isRepeatable?: boolean
  readonly completes?: LiveKind
}

export const option = (
  flags: string,
  description: string,
  more: Omit<OptionSpec, 'flags' | 'description'> = {},
): OptionSpec => ({ flags, description, ...more })

export type ArgumentSpec = {
  readonly name: string
  readonly description: string
  readonly count: 'one' | 'optional' | 'many' | 'any'
  readonly choices?: readonly string[]
  readonly completes?: LiveKind
  /** `shop/` stands for all workloads of a project. */
  readonly takesProject?: true
}

export const argument = (
  name: string,
  description: string,
  count: ArgumentSpec['count'],
  more: Pick<ArgumentSpec, 'choices' | 'completes' | 'takesProject'> = {},
): ArgumentSpec => ({ name, description, count, ...more })

export type Command = {
  readonly arguments?: readonly ArgumentSpec[]
  readonly options?: readonly OptionSpec[]
  /** Shown below the help, each a line to copy. */
  readonly examples: readonly string[]
  /** Whether words after `--` belong to it (`run … -- CMD`). */
  readonly takesCommand?: boolean
  /** Whether flags behind the first word belong to a command in its arguments: `exec web.2 ls -l`. A function decides by the words. */
  readonly passesFlags?: boolean | ((words: readonly string[]) => boolean)
  /** Whether it is told to stop by Ctrl-C only: `--timeout` has no default then. */
  readonly isEndless?: (flags: Flags) => boolean
  /** Default for `--timeout`; 30 seconds when absent. */
  readonly timeoutMs?: number
  /** Resolves with the exit code; without one it is 0. Throws Failure for everything that a person must be told. */
  run(call: Call, session: CommandContext): Promise<number> | Promise<void>
}

/** A verb's place in the table: cheap to read, its module is loaded only when it is needed. */
export type Verb = {
  /** One word, or two for cluster plumbing: `token create`. */
  readonly name: string
  /** Former names, which go on working. Help shows the name only. */
  readonly aliases: readonly string[]
  readonly summary: string
  readonly group: 'workloads' | 'cluster' | 'access'
  load(): Promise<{ readonly command: Command }>
}

export type Call = {
  readonly args: readonly string[]
  /** The words after `--`; null without one. */
  readonly rest: readonly string[] | null
  readonly flags: Flags
}

/** Everything a verb may touch. */
export type CommandContext = {
  readonly terminal: Terminal
  readonly style: Style
  /** The style for stderr, which may be a terminal when stdout is not. */
  readonly errorStyle: Style
  readonly format: Format
  readonly client: Client
  /** Aborts on Ctrl-C and when `--timeout` runs out. */
  readonly signal: AbortSignal
  readonly settings: Settings
  /** What a person types to call this program. */
  readonly ownName: string
  /** The table of verbs, for completion. */
  readonly verbs: readonly Verb[]
  /** Runs another command line with the same terminal; for the shell. */
  invoke(argv: readonly string[], options: InvokeOptions): Promise<number>
}

export type InvokeOptions = { readonly signal: AbortSignal; readonly node: string | null }

/** What the environment and the global flags say, read once. */
export type Settings = {
  readonly connect: readonly string[]
  /** TUTTI_TOKEN as it was said (perhaps `file:PATH`): opens the API off the unix socket, and joins a cluster. */
  readonly token: string | null
  /** The certificate (PEM) that servers are checked against; null: the one that the token pins is asked for. */
  readonly authority: string | null
  /** The context that this comes from; null: none. */
  readonly context: string | null
  /** For those who look for files of this user. */
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly stateDirectory: string
  readonly version: string
  readonly isDebug: boolean
}

/** Parsed flags by their long name in camel case. */
export class Flags {
  readonly #values: Readonly<Record<string, unknown>>

  constructor(values: Readonly<Record<string, unknown>>) {
    this.#values = values
  }

  /** Whether it was given. */
  has(name: string): boolean {
    const value = this.#values[name]
    return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false
  }

  is(name: string): boolean {
    return this.#values[name] === true
  }

  text(name: string): string | null {
    const value = this.#values[name]
    return typeof value === 'string' ? value : null
  }

  list(name: string): readonly string[] {
    const value = this.#values[name]
    return Array.isArray(value) ? value.map(String) : []
  }

  /** Throws E_USAGE when the text is not a whole number of at least `least`. */
  whole(name: string, least = 0): number | null {
    const text = this.text(name)
    if (text === null) return null
    const value = Number(text)
    if (/^\d{1,15}$/.test(text) && value >= least) return value
    throw usage(`--${dashed(name)} must be a whole number from ${least}, got "${text}"`)
  }

  /** Milliseconds; throws E_USAGE when the text is no duration. */
  duration(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    const ms = parseDuration(text)
    if (ms !== null) return ms
    throw usage(`--${dashed(name)} must be a duration such as 500ms, 5s or 1m30s, got "${text}"`)
  }

  /** A number of bytes; throws E_USAGE when the text is none. */
  bytes(name: string): number | null {
    const text = this.text(name)
    if (text === null) return null
    const parsed = parseMemory(text)
    if (parsed.ok) return parsed.value
    throw usage(`--${dashed(name)} ${parsed.message}`)
  }

  /** `KEY=VALUE` pairs of a repeatable flag; throws E_USAGE for one without `=`. */
  pairs(name: string): Readonly<Record<string, string>> {
    return Object.fromEntries(
      this.list(name).map(pair => {
        const at = pair.indexOf('=')
        if (at < 1) throw usage(`--${dashed(name)} must be KEY=VALUE, got "${pair}"`)
        return [pair.slice(0, at), pair.slice(at + 1)]
      }),
    )
  }
}

/** A command line that cannot be meant: exit code 2. */
export const usage = (
  message: string,
  options: { readonly why?: string; readonly try?: string } = {},
): Failure => new Failure('E_USAGE', { message, ...options })

const dashed = (name: string): string => name.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)
