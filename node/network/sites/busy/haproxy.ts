/** Lets HAProxy answer the sites of a busy node. It gets a new file whenever something changes, and lets go of no connection for that. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../../async/clock.ts'
import { messageOf } from '../../../diagnostics/errors.ts'
import type { Log } from '../../../diagnostics/log.ts'
import { type BusySite, type BusyText, certificateFiles, grpcSocketOf, haproxyText } from './haproxy-text.ts'
import { hasLoaded, type Master, reload } from './master-socket.ts'

export type BusyParts = Omit<BusyText, 'certificates' | 'own'> & {
  readonly clock: Clock
  readonly log: Log
  /** Takes what HAProxy can't do. */
  serve(socket: Socket, listener: 'haproxy' | 'haproxy-grpc'): void
  /** HAProxy is not there, has ended, or has refused its configuration: this program must answer itself. Null: it answers. */
  onProblem(problem: string | null): void
}

export type BusyInput = {
  readonly sites: readonly BusySite[]
  /** Certificates followed by their keys, by host. */
  readonly certificates: ReadonlyMap<string, string>
}

export type BusyProxy = {
  update(input: BusyInput): void
  stop(): void
}

/** Changes come in bursts, and each makes new processes. */
const GATHER_MS = 100
const RETRY_MS = 10_000
const LAST_WORDS_MS = 200
const CHECK_MS_MAX = 30_000
const PATHS = '/usr/local/sbin:/usr/sbin:/sbin'
/** In memory, because it holds the keys of certificates. */
const MEMORY = '/dev/shm'

/** Whether the kernel has IPv6. HAProxy does not start if one of its addresses is unsupported. */
export const hasIpv6 = (): boolean => existsSync('/proc/net/if_inet6')

const FOLDER = /^tutti-sites-(\d+)-/

/** Removes what programs have left that were killed. */
const newFolder = (): string => {
  const around = existsSync(MEMORY) ? MEMORY : tmpdir()
  for (const name of readdirSync(around)) {
    const [, pid] = FOLDER.exec(name) ?? []
    if (pid !== undefined && !existsSync(`/proc/${pid}`))
      rmSync(join(around, name), { recursive: true, force: true })
  }
  return mkdtempSync(join(around, `tutti-sites-${process.pid}-`))
}

const environment = (): NodeJS.ProcessEnv => ({ ...process.env, PATH: `${process.env.PATH ?? ''}:${PATHS}` })

/** The first alert, or why `setpriv` could not run HAProxy. Without the process id, so that the same cause has the same text. */
const findReason = (printed: string): string | undefined =>
  /^\[ALERT\] +\(\d+\) : (.*)$/m.exec(printed)?.[1] ?? /^setpriv: .*$/m.exec(printed)?.[0]

/** Null: HAProxy accepts the file. */
const checkFile = (file: string): Promise<string | null> =>
  new Promise(resolve => {
    execFile(
      'haproxy',
      ['-c', '-f', file],
      { env: environment(), timeout: CHECK_MS_MAX },
      (error, _, printed) => resolve(error === null ? null : (findReason(printed) ?? messageOf(error))),
    )
  })

export const startHaproxy = ({ clock, log, serve, onProblem, ...settings }: BusyParts): BusyProxy => {
  const folder = newFolder()
  const [file, own, certificates] = ['haproxy.cfg', 'own.sock', 'certificates'].map(name =>
    join(folder, name),
  ) as [string, string, string]
  const master = join(folder, 'master.sock')
  mkdirSync(certificates)
  const servers = [
    createServer({ allowHalfOpen: true }, socket => serve(socket, 'haproxy')).listen(own),
    createServer(socket => serve(socket, 'haproxy-grpc')).listen(grpcSocketOf(own)),
  ]
  let latest: BusyInput | null = null
  let written = ''
  let isDue = false
  let isStopped = false
  let child: ChildProcess | null = null
  /** The end of what `child` has printed since its last reload. */
  let said = ''
  let problem: string | null = null
  let applying = Promise.resolve()
  let cancelRetry = (): void => undefined

  const write = ({ sites, certificates: pems }: BusyInput): boolean => {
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

  /** HAProxy would go on with its former file, which lacks new sites and new restrictions. This program answers instead. */
  const fail = (reason: string): void => {
    if (isStopped) return
    child?.kill('SIGUSR1')
    child = null
    if (reason !== problem) log.error('haproxy does not answer', { reason })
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
    // HAProxy shares the ports with this program while it starts, so after a failure the file is checked first.
    const refusal = problem === null ? null : await checkFile(file)
    if (refusal !== null) return fail(refusal)
    if (isStopped) return
    cancelRetry()
    // It must not outlive this program: the next one needs its ports.
    const command = ['--pdeathsig', 'SIGTERM', 'haproxy', '-W', '-db', '-S', master, '-f', file]
    const started = spawn('setpriv', command, { stdio: ['ignore', 'ignore', 'pipe'], env: environment() })
    child = started
    said = ''
    started.stderr.on('data', text => {
      if (child === started) said = `${said}${text}`.slice(-2_000)
    })
    const ended = (reason: string): void => {
      if (child === started) fail(reason)
    }
    started.on('error', error => ended(messageOf(error)))
    started.on('exit', code => {
      const end = (): void => ended(findReason(said) ?? `it ended with ${code}`)
      // Its last words may still be in the pipe, which workers that outlive it keep open.
      started.once('close', end)
      clock.after(LAST_WORDS_MS, end)
    })
    if (!(await hasLoaded(masterOf(started)))) return ended('it did not finish loading its configuration')
    if (child !== started) return
    // Only now does this program close its listeners, so a start that fails refuses no connection.
    problem = null
    onProblem(null)
  }

  const apply = async (): Promise<void> => {
    if (isStopped || latest === null || !write(latest)) return
    const running = child
    if (running === null) return start()
    said = ''
    if (await reload(masterOf(running))) return
    // The alerts may still be in the pipe. A check of the file repeats them.
    const reason = findReason(said) ?? (await checkFile(file)) ?? findReason(said) ?? 'it gave no reason'
    if (child === running) fail(`its reload failed: ${reason}`)
  }

  /** One at a time, so that no file changes while HAProxy reads it. */
  const applySoon = (): void => {
    if (isDue) return
    isDue = true
    clock.after(GATHER_MS, () => {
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
    stop() {
      isStopped = true
      cancelRetry()
      child?.kill('SIGUSR1')
      // It may take a minute to finish what it has begun. This program does not wait for that.
      child?.stderr?.destroy()
      child?.unref()
      for (const server of servers) server.close()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
