/** Opens each type of session (exec, attach, copy, signal, port-forward and so on) with a host process. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import type { Clock } from '../../../async/clock.ts'
import { pause } from '../../../async/stream.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { endOf, OutputReader, readRange } from '../../logs/output-file.ts'
import type { ContainerKey } from '../../runtime.ts'
import type { Frame, Session, SessionRequest } from '../../session.ts'
import { noEngine, noPort, notRunning, worksAfterEnd, wrongPause } from '../../sessions/failures.ts'
import { forwardTo } from '../../sessions/forward.ts'
import { dataFrames } from '../../sessions/frames.ts'
import { listFrames, listOf } from '../../sessions/process-list.ts'
import { type Script, scriptedSession } from '../../sessions/scripted-session.ts'
import { variablesOf } from '../exec.ts'
import type { HostAbilities } from '../host-features.ts'
import { isAlive } from '../identity.ts'
import { enterRun } from '../launch.ts'
import { FOLLOW_INTERVAL_MS, fileOf, STREAMS } from '../logs.ts'
import { type FoundProcess, type ProcessRecord, readExitCode } from '../record.ts'
import { openForCaller, passInput } from '../stdin-pipe.ts'
import { type FoundUser, lookUpUser } from '../user.ts'
import { openCommand } from './command.ts'
import { archiveScript, extractScript } from './files.ts'
import { type SignalDeps, signalScript } from './signals.ts'

/** Resolves the user that an exec requests. Returns null to use the container's user. */
const findExecUser = async (
  user: string | undefined,
  abilities: HostAbilities,
): Promise<FoundUser | null> => {
  if (user === undefined) return null
  if (abilities.isRoot && abilities.find('setpriv') !== null) return lookUpUser(user, abilities)
  throw new Failure(
    'E_INVALID',
    {
      message: `the command cannot run as ${user}`,
      why: 'this pod is a host process, and its commands run as the daemon’s user',
      try: 'omit the user',
    },
    { facts: { user } },
  )
}

/**
 * Maps a container path to the host directory that backs it (a mount source or the working directory), and the path
 * within that directory.
 */
const resolvePath = (
  { places = [] }: ProcessRecord,
  work: string,
  path: string,
): [root: string, path: string] => {
  const full = path.startsWith('/') ? path : join(work, path)
  const mount = places.findLast(({ target }) => `${full}/`.startsWith(`${target}/`))
  return mount === undefined ? [work, path] : [mount.source, full.slice(mount.target.length)]
}

export type SessionOptions = SignalDeps & {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly abilities: HostAbilities
}

const notPrivileged = ({ podName }: ContainerKey): Failure =>
  new Failure('E_INVALID', {
    message: `no command in ${podName} can have more privileges than the pod`,
    why: 'it is a host process, on a node without an engine',
    try: 'the same without --privileged',
  })

export const openSession = async (
  found: FoundProcess,
  request: SessionRequest,
  { clock, signal, abilities, trees, lineage, emit }: SessionOptions,
): Promise<Session> => {
  const { record, folder, identity, state } = found
  const { key, address, ports } = record
  const work = join(folder, 'work')
  const isRunning = () => identity !== null && isAlive(identity)
  switch (request.type) {
    case 'exec': {
      if (identity === null || state.state !== 'running') throw notRunning(key)
      if (request.privileged === true) throw notPrivileged(key)
      if (state.isPaused) throw wrongPause(key, true)
      const user = await findExecUser(request.user, abilities)
      const enter = enterRun(user === null ? record : { ...record, user }, identity, abilities)
      const env = { ...(await variablesOf(identity)), ...user?.variables }
      const root = record.isApart === true ? `/proc/${identity.pid}/root` : ''
      const start = record.workingFolder ?? work
      return openCommand(request, { folder: start, root, enter, env, clock, signal })
    }
    case 'attach': {
      // A client may attach just after a short command has ended.
      if (!isRunning() && !worksAfterEnd(request)) throw notRunning(key)
      const exitCode = () => readExitCode(folder)
      return scriptedSession(
        await attachScript(folder, { fromStart: request.fromStart, clock, isRunning, exitCode }),
        signal,
      )
    }
    case 'archive':
      return scriptedSession(await archiveScript(...resolvePath(record, work, request.path)), signal)
    case 'extract':
      return scriptedSession(await extractScript(...resolvePath(record, work, request.path)), signal)
    case 'debug':
      throw noEngine(key)
    case 'processes': {
      if (!isRunning()) throw notRunning(key)
      const [members = []] = await trees.members([lineage])
      // The supervisor belongs to Tutti, not to the container.
      const pids = new Set(members.map(({ pid }) => pid).filter(pid => pid !== identity?.pid))
      return scriptedSession(await processesScript(request.psArgs, pids, abilities), signal)
    }
    case 'signal':
    case 'pause':
    case 'unpause':
      return scriptedSession(await signalScript(found, request, { trees, lineage, emit }), signal)
    case 'port-forward':
      // Other host ports do not belong to the pod.
      if (!Object.values(ports).includes(request.port)) throw noPort(key, request.port, Object.values(ports))
      return forwardTo({ address, port: request.port, ownPort: request.port, podName: key.podName }, signal)
  }
}

const DEADLINE_MS = 10_000
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024

/** Runs the host's `ps`, and filters its output to the container's processes. */
const processesScript = async (
  psArgs: string,
  pids: ReadonlySet<number>,
  { find, toolPath }: Pick<HostAbilities, 'find' | 'toolPath'>,
): Promise<Script> => {
  const reject = (why: string, hint: string): Failure =>
    new Failure(
      'E_INVALID',
      { message: 'the processes cannot be listed', why, try: hint },
      { facts: { psArgs } },
    )
  const program = find('ps')
  if (program === null) throw reject('the node has no program ps', 'install procps there')
  const args = psArgs.split(/\s+/).filter(word => word !== '')
  const output = await new Promise<string>((done, failed) => {
    const options = { timeout: DEADLINE_MS, maxBuffer: OUTPUT_BYTES_MAX, env: { PATH: toolPath }, cwd: '/' }
    execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) return done(stdout)
      const [first = ''] = stderr.trim().split('\n')
      failed(reject(first || error.message, 'other arguments for ps, such as aux'))
    })
  })
  const list = listOf(output, pids)
  if (list === null) throw reject('ps shows no column PID', 'arguments with that column, such as -o pid,args')
  return () => listFrames(list)
}

type AttachOptions = {
  readonly fromStart: boolean
  readonly clock: Clock
  readonly isRunning: () => boolean
  /** Returns null if the exit code is unknown. */
  readonly exitCode: () => Promise<number | null>
}

/** Streams the raw output as it is written, and forwards the input if the command has a stdin. */
const attachScript = async (
  folder: string,
  { fromStart, clock, isRunning, exitCode }: AttachOptions,
): Promise<Script> => {
  const readers = await Promise.all(
    STREAMS.map(async stream => {
      const path = fileOf(folder, stream)
      const position = fromStart ? 0 : (await endOf(path, await readRange(path))).end
      return { stream, output: new OutputReader(path, position) }
    }),
  )
  return async function* (input, signal): AsyncGenerator<Frame> {
    const pipe = openForCaller(folder)
    if (pipe === null) yield { type: 'end', stream: 'stdin' }
    else void passInput(input, pipe, signal)
    for (let isLast = false; !isLast && !signal.aborted; ) {
      // Checked before reading, so that output written just before the exit is still read.
      isLast = !isRunning()
      for (const { stream, output } of readers)
        for await (const next of output.read()) if (!('lostCount' in next)) yield* dataFrames(stream, next)
      if (!isLast) await pause(clock, FOLLOW_INTERVAL_MS, signal)
    }
    for (const stream of STREAMS) yield { type: 'end', stream }
    yield { type: 'exit', code: await exitCode() }
  }
}
