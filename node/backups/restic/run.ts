/** Runs restic, 0.14 or newer. Secrets reach it through its environment and standard input, never as arguments. */
import { execFile, type SpawnOptionsWithoutStdio, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { setPriority } from 'node:os'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import type { Clock } from '../../async/clock.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { classify, isPermanent, NO_RESPONSE } from './errors.ts'

/** How restic reaches one repository. */
export type ResticAccess = {
  /** Names the repository in errors. */
  readonly subject: string
  readonly env: Readonly<Record<string, string>>
  readonly options: readonly string[]
  /** Strings that are removed from errors. */
  readonly secrets: readonly string[]
  /** The file for the errors of ssh. restic forwards ssh's standard error, but often exits before it has read it. */
  readonly sshLog?: string
}

export type RunOptions = {
  readonly cwd?: string
  /** Aborting it interrupts restic, which then releases its lock. The run throws the signal's reason, or a Failure for a timeout. */
  readonly signal?: AbortSignal
  readonly stdin?: Uint8Array | string
  /** Receives each line of the output that is JSON. With it, the output is not collected. */
  readonly onMessage?: (message: Readonly<Record<string, unknown>>) => void
}

export type ResticVersion = { readonly major: number; readonly minor: number; readonly text: string }

const SETPRIV = '/usr/bin/setpriv'
const BACKGROUND_NICE = 10
const MINOR_MIN = 14
const OUTPUT_BYTES_MAX = 512 * 1024 * 1024
const ERROR_LINES_MAX = 50
const KILL_AFTER_MS = 10_000
/** restic is interrupted once it has retried requests for this long, with no pause of RETRY_GAP_MS between retries. */
const RETRYING_MS_MAX = 120_000
const RETRY_GAP_MS = 100_000
const RETRY = /returned error, retrying after/
const INHERITED = /^(PATH|HOME|SSL_CERT_(FILE|DIR)|(https?|no)_proxy)$/i

const notInstalled = (why: string): Failure =>
  new Failure('E_BACKUP_FAILED', {
    message: `backups require restic 0.${MINOR_MIN} or newer on this machine`,
    why,
    try: 'apt install restic, or dnf install restic',
  })

/** Throws E_BACKUP_FAILED if restic is missing or too old. */
export const readResticVersion = async (): Promise<ResticVersion> => {
  const { stdout } = await promisify(execFile)('restic', ['version']).catch((thrown: unknown) => {
    throw notInstalled(messageOf(thrown))
  })
  const [text = stdout.trim(), major = 0, minor = 0] = /(\d+)\.(\d+)\.\d+/.exec(stdout) ?? []
  if (Number(major) === 0 && Number(minor) < MINOR_MIN) throw notInstalled(`its version is ${text}`)
  return { major: Number(major), minor: Number(minor), text }
}

/** Resolves with the standard output. Any exit code but 0 throws a Failure, with the code in `facts.exitCode`. */
export const runRestic = async (
  access: ResticAccess,
  args: readonly string[],
  { cwd, signal, stdin, onMessage }: RunOptions,
  clock: Clock,
): Promise<Buffer> => {
  if (access.sshLog !== undefined) await rm(access.sshLog, { force: true })
  signal?.throwIfAborted()
  const inherited = Object.entries(process.env).filter(([name]) => INHERITED.test(name))
  const env = { ...Object.fromEntries(inherited), RESTIC_PROGRESS_FPS: '2', ...access.env }
  const child = start(
    [...access.options, ...args],
    { cwd, env },
    args.includes('restore') ? 0 : BACKGROUND_NICE,
  )
  let cancelKill: (() => void) | undefined
  const interrupt = (): void => {
    if (cancelKill !== undefined) return
    child.kill('SIGINT')
    cancelKill = clock.after(KILL_AFTER_MS, () => child.kill('SIGKILL'))
  }
  signal?.addEventListener('abort', interrupt)
  // restic may exit before it reads its input. Its exit code reports why.
  child.stdin.on('error', () => undefined).end(stdin)

  const errors: string[] = []
  const isHopeless = watchRetries(clock)
  const noteError = (raw: string): void => {
    const line = access.secrets.reduce((text, secret) => text.replaceAll(secret, '***'), raw).trim()
    if (line === '' || cancelKill !== undefined) return
    if (errors.push(line) > ERROR_LINES_MAX) errors.splice(ERROR_LINES_MAX / 2, 1)
    if (isHopeless(line)) interrupt()
  }
  createInterface({ input: child.stderr }).on('line', line => noteError(errorTextOf(line)))

  const chunks: Buffer[] = []
  let bytes = 0
  if (onMessage === undefined)
    child.stdout.on('data', (chunk: Buffer) => {
      bytes += chunk.byteLength
      if (bytes <= OUTPUT_BYTES_MAX) return void chunks.push(chunk)
      noteError(`its output exceeds ${OUTPUT_BYTES_MAX} bytes`)
      interrupt()
    })
  else
    createInterface({ input: child.stdout }).on('line', line => {
      const message = parseMessage(line)
      if (message !== null) onMessage(message)
      else if (RETRY.test(line)) noteError(line)
    })

  try {
    const exitCode = await new Promise<number | null>((resolve, reject) => {
      child.on('error', thrown => reject(notInstalled(thrown.message))).on('close', resolve)
    })
    if (exitCode === 0 && cancelKill === undefined) return Buffer.concat(chunks)
    if (signal?.reason?.name === 'TimeoutError') errors.unshift(NO_RESPONSE)
    else signal?.throwIfAborted()
    throw classify(access.subject, [...errors, ...(await readSshErrors(access))], exitCode)
  } finally {
    cancelKill?.()
    signal?.removeEventListener('abort', interrupt)
  }
}

const readSshErrors = async ({ sshLog }: ResticAccess): Promise<readonly string[]> => {
  const text = sshLog === undefined ? '' : await readFile(sshLog, 'utf8').catch(() => '')
  return text.match(/[^\r\n]+/g)?.slice(-ERROR_LINES_MAX) ?? []
}

/** With setpriv, restic is interrupted when the daemon dies. It never inherits the daemon's high priority. */
const start = (args: readonly string[], options: SpawnOptionsWithoutStdio, nice: number) => {
  const child = existsSync(SETPRIV)
    ? spawn(SETPRIV, ['--pdeathsig', 'INT', 'restic', ...args], options)
    : spawn('restic', args, options)
  try {
    if (child.pid !== undefined) setPriority(child.pid, nice)
  } catch {
    // The process has exited, or its priority is lower already.
  }
  return child
}

/** Returns a check for each line of standard error: whether restic retries in vain. */
const watchRetries = (clock: Clock): ((line: string) => boolean) => {
  let firstMs = 0
  let lastMs = Number.NEGATIVE_INFINITY
  return line => {
    if (!RETRY.test(line)) return false
    const nowMs = clock.monotonicMs()
    if (nowMs - lastMs > RETRY_GAP_MS) firstMs = nowMs
    lastMs = nowMs
    return isPermanent(line) || nowMs - firstMs > RETRYING_MS_MAX
  }
}

/** Some versions put terminal control sequences before a line. */
const parseMessage = (line: string): Readonly<Record<string, unknown>> | null => {
  const start = line.indexOf('{"')
  try {
    return start < 0 ? null : JSON.parse(line.slice(start))
  } catch {
    return null
  }
}

/** With `--json`, newer versions write errors as JSON too. */
const errorTextOf = (line: string): string => {
  const { message, error, item } = parseMessage(line) ?? {}
  const text = message ?? (error as { readonly message?: unknown } | undefined)?.message
  return typeof text === 'string' ? `${item ? `${item}: ` : ''}${text.replaceAll('\n', ' ')}` : line
}
