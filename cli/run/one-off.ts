/**
 * `tutti run --like` and `tutti run --rm`: runs a one-off command attached to this terminal, and removes its workload
 * afterwards.
 */
import { randomBytes } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { omitEmpty } from '../../node/api/manifests/json.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { OneOffRequest } from '../../node/dialects/native/schema/sessions.ts'
import { bareName, inNamespace, namespaceOf } from '../../scheduler/names/namespace.ts'
import { type Call, type CommandContext, type Flags, type OptionSpec, usage } from '../command.ts'
import { borrowInput } from '../output/input.ts'
import { runSession } from '../session/run-session.ts'
import { BATCH_OPTIONS, SCHEDULE_OPTIONS } from './batch-flags.ts'
import { splitEntrypoint } from './docker-flags.ts'
import { openOnEveryNode } from './publish.ts'
import { SITE_OPTIONS } from './site-flags.ts'

/** The options and parsers that `tutti run` uses for every workload. */
export type RunReaders = {
  readonly options: readonly OptionSpec[]
  readEnv(): Readonly<Record<string, string>>
  /** May build an image. `name` is the default if --name is absent. */
  readSpec(call: Call, name: string): Promise<Record<string, unknown> & { readonly name: string }>
}

/** Docker's default grace period between the stop signal and SIGKILL. */
const INTERRUPT_GRACE_MS = 10_000
const CLEANUP_MS = 5_000
const EXIT_INTERRUPTED = 130
/** Short enough that the name with its random suffix is still a valid hostname. */
const PREFIX_LENGTH_MAX = 48

const longName = ({ flags }: OptionSpec): string => /--([\w-]+)/.exec(flags)?.[1] ?? ''

const ALLOWED_WITH_LIKE: ReadonlySet<string> = new Set(
  'like rm name container env env-file entrypoint user workdir interactive tty'.split(' '),
)
const DENIED_WITH_RM: ReadonlySet<string> = new Set([
  ...'count kind restart sleep-after check-index dry-run detach container'.split(' '),
  ...[...BATCH_OPTIONS, ...SCHEDULE_OPTIONS, ...SITE_OPTIONS].map(longName),
])

/** Resolves to the exit code of the command. */
export const runOneOff = async (
  call: Call,
  session: CommandContext,
  readers: RunReaders,
): Promise<number> => {
  const { flags } = call
  checkFlags(flags, readers.options)
  const isTerminal = flags.is('tty')
  if (isTerminal && flags.is('interactive') && !session.terminal.isInputTTY)
    throw usage('-t requires a terminal, but standard input is not a TTY', { try: 'leave out -t' })
  const { name, source } = await readSource(call, readers)
  const input = await decideInput(flags, session)
  const hasInput = input === 'passed'
  const connection = await session.client.oneOff({ ...source, stdin: hasInput, tty: isTerminal })
  const stopWatching = input === 'forbidden' ? warnOnInput(session) : () => {}
  const stopForwarding = forwardInterrupt(name, connection, session)
  try {
    const code = await runSession(connection, session.terminal.streams, { hasInput, isTerminal })
    return code ?? EXIT_INTERRUPTED
  } catch (thrown) {
    // Clean up from here, because the node responsible for that may have died. Skip a name that the user chose: it may
    // belong to another workload.
    if (!flags.has('name')) await removeQuietly(name, session)
    throw session.signal.aborted ? session.signal.reason : thrown
  } finally {
    stopWatching()
    stopForwarding()
  }
}

/** Rejects flags that would have no effect. */
const checkFlags = (flags: Flags, options: readonly OptionSpec[]): void => {
  const isLike = flags.has('like')
  const unsupported = options
    .map(longName)
    .filter(name => flags.has(name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())))
    .find(name => (isLike ? !ALLOWED_WITH_LIKE.has(name) : DENIED_WITH_RM.has(name)))
  if (unsupported === undefined) return
  throw usage(`--${unsupported} cannot be combined with ${isLike ? '--like' : '--rm'}`, {
    why: isLike
      ? 'the command takes its settings from the workload, apart from -e, -u, -w and --entrypoint'
      : 'the command runs once, and ends with this terminal',
    ...(isLike
      ? {}
      : { try: 'tutti run --batch --name NAME --remove-after 1h IMAGE    runs without a client' }),
  })
}

type Source = { readonly name: string; readonly source: OneOffRequest }

const readSource = async (call: Call, readers: RunReaders): Promise<Source> => {
  const { flags, args, rest } = call
  const like = flags.text('like')
  const suffix = `run-${randomBytes(4).toString('hex')}`
  if (like === null) {
    const imageCount = flags.has('image') ? 0 : 1
    const command = [...args.slice(imageCount), ...(rest ?? [])]
    const own = { flags, args: args.slice(0, imageCount), rest: command.length === 0 ? null : command }
    const spec = await readers.readSpec(own, suffix)
    const name = flags.text('name') ?? suffix
    return { name, source: { spec: openOnEveryNode({ ...spec, name }) } }
  }
  if (args.length > 0 && rest !== null)
    throw usage(`--like takes the image from ${like}, got "${args[0]}"`, {
      try: `tutti run --like ${like} -- CMD`,
    })
  const prefix = bareName(like).replace(/[.@:]/g, '-').slice(0, PREFIX_LENGTH_MAX)
  const given = flags.text('name') ?? `${prefix}-${suffix}`
  const name = given.includes('/') ? given : inNamespace(namespaceOf(like), given)
  const entrypoint = flags.text('entrypoint')
  const overrides = omitEmpty({
    container: flags.text('container'),
    user: flags.text('user'),
    workingDir: flags.text('workdir'),
  })
  const source = { like, name, command: rest ?? args, env: readers.readEnv(), ...overrides }
  return {
    name,
    source: entrypoint === null ? source : { ...source, entrypoint: splitEntrypoint(entrypoint) },
  }
}

/**
 * Like `docker compose run`, --like forwards piped input even without -i. A script's token may lack the permission for
 * that while the script has no input to send, so this is not an error.
 */
const decideInput = async (
  flags: Flags,
  { terminal, client }: CommandContext,
): Promise<'passed' | 'none' | 'forbidden'> => {
  if (flags.is('interactive')) return 'passed'
  if (!flags.has('like') || flags.is('tty') || terminal.isInputTTY) return 'none'
  const { role, grants } = await client.whoami()
  return role === 'admin' || grants.includes('exec') ? 'passed' : 'forbidden'
}

/** Prints a warning if input arrives that cannot be forwarded. Returns a function that stops watching. */
const warnOnInput = ({ terminal }: CommandContext): (() => void) => {
  const { source, release } = borrowInput(terminal.streams.input, { isRaw: false })
  source.once('data', () =>
    terminal.note('warning: standard input is not passed on, because this token lacks the permission exec\n'),
  )
  return release
}

/**
 * Forwards Ctrl-C as SIGINT, and keeps streaming output until the command exits. Closing the connection makes the node
 * stop and remove the workload. That happens after the grace period, at `--timeout`, or if the command has not started
 * yet. Returns a function that stops forwarding.
 */
const forwardInterrupt = (
  name: string,
  connection: Duplex,
  { signal, client }: CommandContext,
): (() => void) => {
  const close = (): void => void connection.destroy()
  let timer: NodeJS.Timeout | undefined
  const interrupt = (): void => {
    if (signal.reason instanceof Failure) return close()
    timer = setTimeout(close, INTERRUPT_GRACE_MS)
    client
      .with({ signal: AbortSignal.timeout(INTERRUPT_GRACE_MS) })
      .sendSignal(name, 'INT')
      .catch(close)
  }
  if (signal.aborted) close()
  signal.addEventListener('abort', interrupt, { once: true })
  return () => {
    clearTimeout(timer)
    signal.removeEventListener('abort', interrupt)
  }
}

const removeQuietly = async (name: string, { client }: CommandContext): Promise<void> => {
  await client
    .with({ signal: AbortSignal.timeout(CLEANUP_MS) })
    .remove(name)
    .catch(() => undefined)
}
