/**
 * `tutti volume move`: moves a volume and its pods to another node, and shows the progress. The pods run while most of
 * the files are copied.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure, hasCode } from '../../../node/diagnostics/errors.ts'
import type { VolumeMoveView } from '../../../node/dialects/native/schema/volumes.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { DETACH_OPTION, report } from '../../output/report.ts'
import { bytes } from '../../output/time.ts'
import { nodeName } from '../../target.ts'

const POLL_MS = 250
/** Large volumes take hours. A move that makes no progress ends the command much earlier. */
const TIMEOUT_MS = 24 * 3_600_000
/** How long a move may fail without progress before the command gives up. It covers several retries by the target. */
const FAILING_MS_MAX = 30_000
/** Longer while the pods are stopped, because the cluster then cancels the move after a minute. */
const SWITCH_FAILING_MS_MAX = 120_000
/** Each attempt counts from zero, and receives the list of files again. What it receives beyond this is new data. */
const REPEATED_BYTES_MAX = 64 * 1024 * 1024

const PHASES = {
  'fetching-images': 'fetching the images while the pods run',
  copying: 'copying the files while the pods run',
  switching: 'stopping the pods and copying the rest',
}

/** A node of an earlier version has no route for the progress, and responds that the path does not allow GET. */
const fetchMove = (name: string, { client }: CommandContext): Promise<VolumeMoveView | undefined> =>
  client.volumeMove(name).catch(async thrown => {
    if (!hasCode(thrown, 'E_NOT_FOUND', 'E_USAGE')) throw thrown
    const volume = (await client.volumes()).find(each => each.name === name)
    return (
      volume && {
        name,
        node: volume.node,
        to: volume.movingTo,
        phase: 'switching' as const,
        receivedBytes: null,
        error: null,
      }
    )
  })

/** A terminal redraws one line. Other outputs get a line per phase. */
const createProgress = ({ terminal, errorStyle }: CommandContext) => {
  let last: VolumeMoveView | undefined
  const clear = (): void => void (terminal.isErrorTTY && terminal.note('\r\u001b[K'))
  const show = (move: VolumeMoveView): void => {
    const { phase, receivedBytes, error } = move
    clear()
    if (error !== null && error !== last?.error)
      terminal.note(`${errorStyle.paint('bad', 'warning:')} ${escapeLine(error)}; retrying\n`)
    const line = `  ${PHASES[phase ?? 'switching']}${receivedBytes ? `: ${bytes(receivedBytes)}` : ''}`
    if (terminal.isErrorTTY) terminal.note(line)
    else if (phase !== last?.phase) terminal.note(`${line}\n`)
    last = move
  }
  return { show, clear }
}

const keepsFailing = ({ name, node, to, phase, error }: VolumeMoveView): Failure =>
  new Failure('E_CONFLICT', {
    message: `volume ${name} has not moved to ${to}, and its pods ${phase === 'switching' ? 'are stopped' : 'keep running'}`,
    why: error ?? '',
    try: `fix that, and the move continues; or cancel it: tutti volume move ${name} ${node}`,
  })

const cancelledAfter = ({ name, node, to, error }: VolumeMoveView): Failure =>
  new Failure('E_CONFLICT', {
    message: `the move to ${to} was cancelled after a failure, and volume ${name} stays on ${node}`,
    why: error ?? '',
    try: `fix that, and repeat the move; its pods start on ${node} again, unless that node is drained`,
  })

/** Returns a check for each poll. The last error stays in the status while the target tries again. */
export const watchAdvance = (): ((move: Pick<VolumeMoveView, 'error' | 'receivedBytes'>) => boolean) => {
  let mostBytes = 0
  let lastBytes = 0
  return ({ error, receivedBytes }) => {
    const bytes = receivedBytes ?? 0
    const hasGrown = bytes > lastBytes && bytes > Math.min(mostBytes, REPEATED_BYTES_MAX)
    mostBytes = Math.max(mostBytes, bytes)
    lastBytes = bytes
    return error === null || hasGrown
  }
}

/** Resolves when the volume is on the target node. Throws E_CONFLICT if the move is cancelled or keeps failing. */
const untilMoved = async (name: string, target: string, session: CommandContext): Promise<void> => {
  const progress = createProgress(session)
  let advancedMs = performance.now()
  const isAdvancing = watchAdvance()
  let last: VolumeMoveView | undefined
  try {
    for (;;) {
      const move = await fetchMove(name, session)
      if (move?.node === target && move.to === null) return
      if (move?.to === null && last?.error != null && move.node === last.node) throw cancelledAfter(last)
      if (move?.to !== target)
        throw new Failure('E_CONFLICT', {
          message: `volume ${name} is no longer moving to ${target}`,
          why:
            move === undefined
              ? 'it was removed'
              : 'another command changed the move, or its target was lost',
          try: 'tutti volume ls',
        })
      progress.show(move)
      last = move
      if (isAdvancing(move)) advancedMs = performance.now()
      const failingMsMax = move.phase === 'switching' ? SWITCH_FAILING_MS_MAX : FAILING_MS_MAX
      if (performance.now() - advancedMs > failingMsMax) throw keepsFailing(move)
      await pause(POLL_MS, undefined, { signal: session.signal })
    }
  } finally {
    progress.clear()
  }
}

export const command: Command = {
  arguments: [
    argument('volume', 'volume name', 'one'),
    argument('node', 'target node', 'one', { completes: 'node' }),
  ],
  options: [DETACH_OPTION, option('--force', 'move without the data, if its node has left the cluster')],
  examples: ['tutti volume move data birch', 'tutti volume move -d data birch'],
  timeoutMs: TIMEOUT_MS,
  async run({ args, flags }, session) {
    const [name = '', node = ''] = args
    const target = nodeName(node)
    const result = await session.client.moveVolume(name, { to: target, force: flags.is('force') })
    await report([{ name, result }], session)
    if (flags.is('detach')) return
    await untilMoved(name, target, session)
    session.terminal.note(`${session.errorStyle.done} ${name} is on ${target}\n`)
  },
}
