/**
 * Runs HAProxy as an optional, faster reverse proxy for sites. On every change, the daemon writes a new configuration
 * and reloads HAProxy without dropping connections. HAProxy passes the requests that it cannot handle to the built-in
 * proxy over a Unix socket. If HAProxy fails, the built-in proxy takes over the ports.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../../async/clock.ts'
import { messageOf } from '../../../diagnostics/errors.ts'
import type { Log } from '../../../diagnostics/log.ts'
import type { SiteRequestCounts } from '../request-counts.ts'
import { followBackends, SHOW_BACKENDS } from './backend-counts.ts'
import {
  certificateFiles,
  grpcSocketOf,
  type HaproxySettings,
  type HaproxySite,
  haproxyText,
  orderSites,
} from './haproxy-text.ts'
import { hasLoaded, type Master, reload, sendCommand } from './master-socket.ts'

export type HaproxyParts = Omit<HaproxySettings, 'certificates' | 'own'> & {
  readonly clock: Clock
  readonly log: Log
  readonly requests: SiteRequestCounts
  /** Hands a connection from HAProxy to the built-in proxy. */
  serve(socket: Socket, listener: 'haproxy' | 'haproxy-grpc'): void
  /**
   * Called with the reason if HAProxy is missing, has exited or has rejected its configuration. The built-in proxy must
   * then serve the sites. Called with null once HAProxy is serving.
   */
  onProblem(problem: string | null): void
}

export type HaproxyInput = {
  readonly sites: readonly HaproxySite[]
  /** PEM by server name: the certificate chain, followed by its key. */
  readonly certificates: ReadonlyMap<string, string>
}

export type Haproxy = {
  update(input: HaproxyInput): void
  /** Adds the requests that HAProxy has served since the previous call to `requests`. */
  countRequests(): Promise<void>
  stop(): void
}

/** Debounces changes, which come in bursts. Each reload starts new processes. */
const DEBOUNCE_MS = 100
const RETRY_MS = 10_000
const STDERR_WAIT_MS = 200
const STATS_MS_MAX = 1_000
const CHECK_MS_MAX = 30_000
const PATHS = '/usr/local/sbin:/usr/sbin:/sbin'
/** The configuration is written to tmpfs, because it includes private keys. */
const MEMORY = '/dev/shm'

/** Whether the kernel supports IPv6. HAProxy fails to start if one of its bind addresses is unsupported. */
export const hasIpv6 = (): boolean => existsSync('/proc/net/if_inet6')

const FOLDER = /^tutti-sites-(\d+)-/

/** Creates the configuration directory, and removes those left by daemons that were killed. */
const createFolder = (): string => {
  const parent = existsSync(MEMORY) ? MEMORY : tmpdir()
  for (const name of readdirSync(parent)) {
    const [, pid] = FOLDER.exec(name) ?? []
    if (pid !== undefined && !existsSync(`/proc/${pid}`))
      rmSync(join(parent, name), { recursive: true, force: true })
  }
  return mkdtempSync(join(parent, `tutti-sites-${process.pid}-`))
}

const environment = (): NodeJS.ProcessEnv => ({ ...process.env, PATH: `${process.env.PATH ?? ''}:${PATHS}` })

/**
 * Extracts HAProxy's first alert, or the error of `setpriv`, from stderr. The PID is omitted, so that the same cause
 * gives the same message.
 */
const findReason = (output: string): string | undefined =>
  /^\[ALERT\] +\(\d+\) : (.*)$/m.exec(output)?.[1] ?? /^setpriv: .*$/m.exec(output)?.[0]

/** Validates the configuration file. Resolves with the error, or with null if HAProxy accepts the file. */
const checkFile = (file: string): Promise<string | null> =>
  new Promise(resolve => {
    execFile(
      'haproxy',
      ['-c', '-f', file],
      { env: environment(), timeout: CHECK_MS_MAX },
      (error, _, output) => resolve(error === null ? null : (findReason(output) ?? messageOf(error))),
    )
  })

export const startHaproxy = ({
  clock,
  log,
  requests,
  serve,
  onProblem,
  ...settings
}: HaproxyParts): Haproxy => {
  const folder = createFolder()
  const [file, own, certificates] = ['haproxy.cfg', 'own.sock', 'certificates'].map(name =>
    join(folder, name),
  ) as [string, string, string]
  const master = join(folder, 'master.sock')
  mkdirSync(certificates)
  const servers = [
    createServer({ allowHalfOpen: true }, socket => serve(socket, 'haproxy')).listen(own),
    createServer(socket => serve(socket, 'haproxy-grpc')).listen(grpcSocketOf(own)),
  ]
  let latest: HaproxyInput | null = null
  let written = ''
  let isDue = false
  let isStopped = false
  let child: ChildProcess | null = null
  /** The tail of what `child` has written to stderr since its last reload. */
  let stderr = ''
  let problem: string | null = null
  let applying = Promise.resolve()
  let cancelRetry = (): void => undefined
  /** Counts the requests in the current worker's statistics. Null while a worker is being replaced. */
  let countWorker: ((csv: string) => void) | null = null

  const write = ({ sites, certificates: pems }: HaproxyInput): boolean => {
    const text = haproxyText(sites, {
      ...settings,
      own,
      certificates: pems.size > 0 ? certificates : null,
    })
    const all = JSON.stringify([text, [...pems]])
    if (all === written) return false
    written = all
    rmSync(certificates, { recursive: true, force: true })
    mkdirSync(certificates)
    for (const [name, content] of certificateFiles(certificates, pems))
      writeFileSync(join(certificates, name), content, { mode: 0o600 })
    writeFileSync(file, text)
    return true
  }

  /**
   * Stops HAProxy, falls back to the built-in proxy, and schedules a retry. HAProxy would otherwise keep its previous
   * configuration, which lacks new sites and new restrictions.
   */
  const fail = (reason: string): void => {
    if (isStopped) return
    child?.kill('SIGUSR1')
    child = null
    if (reason !== problem) log.error('haproxy is not serving', { reason })
    problem = reason
    onProblem(reason)
    cancelRetry()
    cancelRetry = clock.after(RETRY_MS, () => {
      written = ''
      applySoon()
    })
  }

  const masterOf = (started: ChildProcess): Master => ({
    socket: master,
    clock,
    isGone: () => isStopped || child !== started,
  })

  const start = async (): Promise<void> => {
    // A starting HAProxy shares the ports with the built-in proxy and could lose connections, so after a failure the
    // file is validated first.
    const invalid = problem === null ? null : await checkFile(file)
    if (invalid !== null) return fail(invalid)
    if (isStopped) return
    cancelRetry()
    // HAProxy must not outlive the daemon, because the next daemon needs its ports.
    const command = ['--pdeathsig', 'SIGTERM', 'haproxy', '-W', '-db', '-S', master, '-f', file]
    const started = spawn('setpriv', command, { stdio: ['ignore', 'ignore', 'pipe'], env: environment() })
    child = started
    stderr = ''
    started.stderr.on('data', text => {
      if (child === started) stderr = `${stderr}${text}`.slice(-2_000)
    })
    const ended = (reason: string): void => {
      if (child === started) fail(reason)
    }
    started.on('error', error => ended(messageOf(error)))
    started.on('exit', code => {
      const end = (): void => ended(findReason(stderr) ?? `it exited with ${code}`)
      // The last output may still be in the pipe. The wait is bounded, because workers that outlive the master keep the
      // pipe open.
      started.once('close', end)
      clock.after(STDERR_WAIT_MS, end)
    })
    if (!(await hasLoaded(masterOf(started)))) return ended('it did not finish loading its configuration')
    if (child !== started) return
    // The built-in proxy closes its listeners only now, so a failed start causes no refused connections.
    problem = null
    onProblem(null)
  }

  const countRequests = async (): Promise<void> => {
    const count = countWorker
    if (child === null || count === null) return
    const csv = await sendCommand(masterOf(child), SHOW_BACKENDS, STATS_MS_MAX)
    if (count === countWorker) count(csv)
  }

  const apply = async (): Promise<void> => {
    const input = latest
    if (isStopped || input === null || !write(input)) return
    // A reload resets the counters.
    await countRequests()
    countWorker = null
    if (isStopped) return
    await load()
    countWorker = followBackends(
      orderSites(input.sites).map(({ site }) => site),
      requests,
    )
  }

  /** Starts or reloads HAProxy with the written configuration. */
  const load = async (): Promise<void> => {
    const running = child
    if (running === null) return start()
    stderr = ''
    if (await reload(masterOf(running))) return
    // The alerts may still be in the pipe. Validating the file reproduces them.
    const reason = findReason(stderr) ?? (await checkFile(file)) ?? findReason(stderr) ?? 'it gave no reason'
    if (child === running) fail(`its reload failed: ${reason}`)
  }

  /** Updates are serialised, so that no file changes while HAProxy reads it. */
  const applySoon = (): void => {
    if (isDue) return
    isDue = true
    clock.after(DEBOUNCE_MS, () => {
      applying = applying
        .then(() => {
          isDue = false
          return apply()
        })
        .catch(thrown => fail(`its configuration was not written: ${messageOf(thrown)}`))
    })
  }

  return {
    update(input) {
      latest = input
      applySoon()
    },
    countRequests,
    stop() {
      isStopped = true
      cancelRetry()
      child?.kill('SIGUSR1')
      // HAProxy may need a minute to finish its requests. The daemon does not wait for that.
      child?.stderr?.destroy()
      child?.unref()
      for (const server of servers) server.close()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
