/**
 * Finds and signals the host processes that belong to a container. They are identified by their session, by a marker
 * environment variable and by their parent, so a restarted daemon finds them too. Some servers overwrite their
 * environment with a process title. Those are identified by their working directory.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { Clock } from '../../async/clock.ts'
import { singleFlight } from '../single-flight.ts'
import { isAlive, type ProcessIdentity, parseStat } from './identity.ts'

export type ProcessRow = ProcessIdentity & {
  readonly state: string
  readonly parent: number
  readonly group: number
  readonly session: number
  /** The value of MARK in its environment, or null. */
  readonly mark: string | null
  /** The working directory if the environment was overwritten, otherwise null. */
  readonly folder: string | null
}

/** Identifies the processes of one run. `leader` is the supervisor, or null if it is unknown or never started. */
export type Lineage = {
  readonly leader: ProcessIdentity | null
  readonly mark: string
  /** The container's directory. Its commands start in a directory below it. */
  readonly folder: string
  /** Set if the command is an inetd-style acceptor, whose child processes serve the connections. */
  readonly hasConnections?: true
}

/** The marker environment variable, which every process of a run inherits. */
export const MARK = 'TUTTI_RUN'

/** The number of processes to read before yielding to the event loop. A busy machine has thousands. */
const SLICE_ROWS = 32
const POLL_INTERVAL_MS = 25
/** Stopped by a signal, or by a debugger. */
const STOPPED_STATES = ['T', 't']

/**
 * Parses /proc/PID/stat and /proc/PID/environ. Every run and every login shell has a PATH. If it is missing, the
 * environment was overwritten, and `readFolder` is called.
 */
export const parseRow = (
  stat: string,
  environment: string,
  readFolder: () => string | null,
): ProcessRow | null => {
  const identity = parseStat(stat)
  if (identity === null) return null
  const [, parent, group, session] = stat
    .slice(stat.lastIndexOf(')') + 1)
    .trim()
    .split(/\s+/)
  const pair = environment.split('\0').find(text => text.startsWith(`${MARK}=`))
  return {
    ...identity,
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    mark: pair === undefined ? null : pair.slice(MARK.length + 1),
    folder: pair !== undefined || /(?:^|\0)PATH=/.test(environment) ? null : readFolder(),
  }
}

const read = (pid: string, name: string): string => {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1')
  } catch {
    // The process has exited, or belongs to another user.
    return ''
  }
}

const workingFolder = (pid: string): string | null => {
  try {
    return readlinkSync(`/proc/${pid}/cwd`)
  } catch {
    return null
  }
}

const readRows = async (): Promise<readonly ProcessRow[]> => {
  const rows: ProcessRow[] = []
  const pids = readdirSync('/proc').filter(name => /^\d+$/.test(name))
  for (const [position, pid] of pids.entries()) {
    if (position % SLICE_ROWS === SLICE_ROWS - 1) await new Promise(done => setImmediate(done))
    const row = parseRow(read(pid, 'stat'), read(pid, 'environ'), () => workingFolder(pid))
    if (row !== null) rows.push(row)
  }
  return rows
}

/**
 * Returns the run's live processes. A whole session is included if a member leads it, or if its leader has exited. A
 * session that a non-member leads is not, because a user may have a shell with the container's environment in a
 * terminal. `known` holds earlier members, some of which were identifiable only through a parent that has since exited.
 */
export const membersOf = (
  rows: readonly ProcessRow[],
  { leader, mark, folder }: Lineage,
  known: readonly ProcessIdentity[] = [],
): readonly ProcessRow[] => {
  const knownTicks = new Map(known.map(({ pid, startTicks }) => [pid, startTicks]))
  const isMarked = (row: ProcessRow): boolean =>
    row.mark === mark ||
    row.folder?.startsWith(`${folder}/`) === true ||
    knownTicks.get(row.pid) === row.startTicks
  const byPid = new Map(rows.map(row => [row.pid, row]))
  const isReused =
    leader !== null && (byPid.get(leader.pid)?.startTicks ?? leader.startTicks) !== leader.startTicks
  const sessions = new Set(leader === null || isReused ? [] : [leader.pid])
  const members = new Set<number>()
  for (let count = -1; count < members.size; ) {
    count = members.size
    for (const row of rows) {
      const { pid, parent, session } = row
      if (members.has(pid)) continue
      if (!members.has(parent) && !sessions.has(session) && !isMarked(row)) continue
      members.add(pid)
      if (session === pid || !byPid.has(session)) sessions.add(session)
    }
  }
  members.delete(process.pid)
  return rows.filter(row => members.has(row.pid) && row.state !== 'Z' && row.state !== 'X')
}

/** Numbers are allowed, because some signals have no name in Node. */
type Signal = 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT' | number

/**
 * Signals the members, and returns those that the daemon may signal. Signals a whole process group where it has only
 * members, so that no fresh fork is missed.
 */
const signal = (
  rows: readonly ProcessRow[],
  members: readonly ProcessRow[],
  name: Signal,
): readonly ProcessRow[] => {
  const own = new Set(members)
  const foreign = new Set(rows.filter(row => !own.has(row) && row.state !== 'Z').map(({ group }) => group))
  const reached = members.filter(member => isAlive(member) && send(member.pid, 0))
  for (const group of new Set(reached.map(member => member.group)))
    if (!foreign.has(group) && group > 1) send(-group, name)
  for (const { pid, group } of reached) if (foreign.has(group) || group <= 1) send(pid, name)
  return reached
}

/** Returns false if the process has exited, or this user may not signal it. */
const send = (pid: number, name: Signal): boolean => {
  try {
    return process.kill(pid, name)
  } catch {
    return false
  }
}

export type ProcessTrees = {
  // `terminate` and `kill` remember the processes that they found, keyed by the identity of the `lineage` object.
  /**
   * Sends the stop signal to all processes, or only to the command if it `hasConnections`, and waits. Returns false if
   * some remain after `graceMs`.
   */
  terminate(lineage: Lineage, graceMs: number, signal?: Signal): Promise<boolean>
  /** Kills all processes. Returns false if one is still blocked in the kernel after `withinMs`. */
  kill(lineage: Lineage, withinMs: number): Promise<boolean>
  /**
   * Sends SIGSTOP to all processes except the supervisor. A process that is still in a system call after `withinMs`
   * stops as soon as the call returns.
   */
  pause(lineage: Lineage, withinMs: number): Promise<void>
  resume(lineage: Lineage): Promise<void>
  /** Signals only the command, not its children. Returns false if it has exited. */
  signalCommand(lineage: Lineage, signal: number): Promise<boolean>
  /** Returns the live processes of each run, from a single scan of /proc. */
  members(lineages: readonly Lineage[]): Promise<readonly (readonly ProcessRow[])[]>
}

export const createProcessTrees = (clock: Clock): ProcessTrees => {
  const scanOnce = singleFlight(readRows)
  const scan = () => scanOnce('/proc')
  const pause = () => new Promise<void>(done => void clock.after(POLL_INTERVAL_MS, done))
  const known = new WeakMap<Lineage, readonly ProcessRow[]>()

  /**
   * Signals in rounds: once all signalled processes have exited, any new ones are signalled too. So a child that a
   * process starts during its shutdown is not interrupted while that process lives.
   */
  const end = async (lineage: Lineage, name: Signal, withinMs: number): Promise<boolean> => {
    // The timeout starts with the first signal, because the scan can take seconds on a busy machine.
    let untilMs = Number.POSITIVE_INFINITY
    const isOver = () => clock.monotonicMs() >= untilMs
    for (let isFirst = true; ; isFirst = false) {
      const rows = await scan()
      const members = membersOf(rows, lineage, known.get(lineage))
      known.set(lineage, members)
      if (members.length > 0 && isOver() && !isFirst) return false
      const reached = signal(rows, members, name)
      if (reached.length === 0) return true
      if (isFirst) untilMs = clock.monotonicMs() + withinMs
      while (reached.some(isAlive) && !isOver()) await pause()
    }
  }

  /** Signals only the supervisor and the command, but waits for all processes. */
  const endCommand = async (lineage: Lineage, name: Signal, withinMs: number): Promise<boolean> => {
    const leader = lineage.leader?.pid
    let untilMs = Number.POSITIVE_INFINITY
    for (let isFirst = true; ; isFirst = false) {
      const members = membersOf(await scan(), lineage, known.get(lineage))
      known.set(lineage, members)
      if (members.length === 0) return true
      if (clock.monotonicMs() >= untilMs) return false
      if (isFirst) {
        untilMs = clock.monotonicMs() + withinMs
        // The supervisor is signalled first. Otherwise it would treat the command's exit as unrequested, and kill the
        // remaining processes.
        if (leader !== undefined) send(leader, name)
        for (const { pid, parent } of members) if (parent === leader) send(pid, name)
      }
      while (members.some(isAlive) && clock.monotonicMs() < untilMs) await pause()
    }
  }

  /** The run's processes without the supervisor, which belongs to Tutti. */
  const commands = async (lineage: Lineage): Promise<readonly ProcessRow[]> =>
    membersOf(await scan(), lineage, known.get(lineage)).filter(({ pid }) => pid !== lineage.leader?.pid)

  return {
    async pause(lineage, withinMs) {
      const untilMs = clock.monotonicMs() + withinMs
      // Repeats, because a process may have forked before it stopped.
      for (;;) {
        const running = (await commands(lineage)).filter(({ state }) => !STOPPED_STATES.includes(state))
        const reached = running.filter(({ pid }) => send(pid, 'SIGSTOP'))
        if (reached.length === 0 || clock.monotonicMs() >= untilMs) return
        await pause()
      }
    },
    async resume(lineage) {
      for (const { pid } of await commands(lineage)) send(pid, 'SIGCONT')
    },
    async signalCommand(lineage, name) {
      const command = (await commands(lineage)).find(({ parent }) => parent === lineage.leader?.pid)
      return command !== undefined && send(command.pid, name)
    },
    terminate: (lineage, graceMs, name = 'SIGTERM') =>
      lineage.hasConnections ? endCommand(lineage, name, graceMs) : end(lineage, name, graceMs),
    kill: (lineage, withinMs) => end(lineage, 'SIGKILL', withinMs),
    async members(lineages) {
      const rows = await scan()
      return lineages.map(lineage => membersOf(rows, lineage, known.get(lineage)))
    },
  }
}
