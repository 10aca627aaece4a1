/**
 * This node's part in standby copies, failover, restores in place and moves with pre-copy. Each change of the replicated
 * state yields the set of tasks that should run. Every task begins with a read barrier, so an outdated replica can start
 * a task, but cannot make it change files. node/docs/volumes.md has the design.
 */
import {
  findVolumeGroups,
  findVolumeUsers,
  managedVolumes,
  type State,
  type VolumeGroup,
  versionOfRows,
} from '../../../scheduler/index.ts'
import type { PeerReply } from '../../peers/peer-message.ts'
import type { ReplicationQuestion } from '../../peers/volume-message.ts'
import type { AuthorizeRead } from '../files/volume-files.ts'
import type { MoverDeps } from '../mover.ts'
import { type Context, findVolume, type KnownVolume, type ReplicationDeps, requireVolume } from './context.ts'
import { isAsideLabel, parseAsideLabel } from './labels.ts'
import { hasReplacedFiles, logEpochOf } from './last-copy.ts'
import { openLedger } from './ledger.ts'
import { activatePending, hasDiverged } from './live-files.ts'
import { findTransferProblem, type MoveProgress, preCopy, receiveMove } from './move.ts'
import { authorizeRead, checkFiles, checkSource } from './source.ts'
import { runCopyRound } from './standby.ts'
import { createTaskRunner, type Task } from './tasks.ts'
import { removeSetAside, tidyVolume } from './tidy.ts'

/** How often a standby makes sure that it has the images of the volume's pods. */
const IMAGES_EVERY_MS = 300_000

export type Replication = Pick<MoverDeps, 'receive'> & {
  hasDiverged(name: string): boolean
  readonly authorize: AuthorizeRead
  checkSource(names: readonly string[]): Promise<void>
  checkFiles(name: string): Promise<void>
  answer(call: ReplicationQuestion): Promise<PeerReply>
  stop(): void
}

const planTidy = (context: Context, name: string, volume: KnownVolume | null): Task => {
  const { self } = context
  const role = volume && [
    [volume.createdIndex, volume.epoch, volume.node, volume.movingTo, volume.move?.to, volume.pending?.type],
    volume.formerOwners?.includes(self),
    [volume.hasBackups, volume.standbys.map(({ node }) => node)],
    volume.setAside?.filter(({ node }) => node === self).length,
  ]
  const key = JSON.stringify(['tidy', name, role])
  return { key, action: 'clean up a volume', volume: name, run: signal => tidyVolume(context, name, signal) }
}

const planGroup = (
  context: Context,
  state: State,
  group: VolumeGroup,
  progress: MoveProgress,
): readonly Task[] => {
  const { self, locks } = context
  const members = group.volumes.flatMap(({ spec }) => findVolume(state, spec.name) ?? [])
  const task = (
    action: string,
    volumes: readonly KnownVolume[],
    {
      input,
      run,
      ...rest
    }: Pick<Task, 'everyMs'> & {
      readonly input: unknown
      run(names: readonly string[], signal: AbortSignal): Promise<void>
    },
  ): readonly Task[] => {
    const names = volumes.map(({ name }) => name)
    const key = JSON.stringify([
      action,
      group.owner,
      volumes.map(each => [each.name, each.createdIndex, each.epoch]),
      input,
    ])
    return names.length === 0
      ? []
      : [{ key, action, volume: names.join(' '), run: signal => run(names, signal), ...rest }]
  }
  const pending = members.filter(each => each.pending !== undefined)
  if (pending.length > 0) {
    const rows = group.volumes.filter(({ status }) => status?.pending !== undefined)
    if (group.owner !== self || findVolumeUsers(state, rows).length > 0) return []
    const run = (names: readonly string[]) => locks.hold(names, () => activatePending(context, names))
    return task('activate the files of a volume', pending, { input: null, run })
  }
  const isSwitching = members.some(({ movingTo }) => movingTo !== null)
  if (group.owner === self || isSwitching || state.nodes.get(group.owner)?.state !== 'alive') return []
  const moves = new Set(members.flatMap(({ move }) => (move?.to === self ? [move.id] : [])))
  const copied = members.filter(({ standbys }) => standbys.some(({ node }) => node === self))
  return [
    ...[...moves].flatMap(id =>
      task(
        'pre-copy a volume',
        members.filter(({ move }) => move?.id === id),
        {
          input: id,
          run: (names, signal) => preCopy(context, names, { id, progress, signal }),
        },
      ),
    ),
    ...task('copy a volume', copied, {
      input: group.copyEveryMs,
      everyMs: group.copyEveryMs,
      run: (names, signal) => runCopyRound(context, names, signal),
    }),
    ...task("fetch the images of a volume's pods", copied, {
      input: [...group.users.keys()].map(({ generation }) => generation),
      everyMs: IMAGES_EVERY_MS,
      run: context.fetchImages,
    }),
  ]
}

const answer = async (
  context: Context,
  call: ReplicationQuestion,
  progress: MoveProgress,
): Promise<PeerReply> => {
  const done = { type: 'volume', isDone: true, digest: null, history: [] } as const
  switch (call.action) {
    case 'offer': {
      const history = [context.self, ...context.copies.historyOf(call.name)]
      return { type: 'volumeOffer', problem: await findTransferProblem(context), history }
    }
    case 'progress':
      return { type: 'volumeProgress', bytes: 0, isFetchingImages: false, ...progress.get(call.name) }
    case 'verify':
      await checkSource(context, [call.name])
      return done
    case 'confirmReplaced':
      return { ...done, isDone: await hasReplacedFiles(context, call.name, call.sinceMs) }
    case 'listAside': {
      const sides = ((await (await context.files())?.sides()) ?? []).filter(({ label }) =>
        isAsideLabel(label),
      )
      return {
        type: 'volumeSides',
        sides: sides.map(side => ({ ...side, atMs: parseAsideLabel(side.label) })),
      }
    }
    case 'removeAside':
      await removeSetAside(context, call.name, call.label)
      return done
  }
}

export const startReplication = (deps: ReplicationDeps): Replication => {
  const { self, consensus } = deps
  const context: Context = { ...deps, ledger: openLedger(deps.ledgerFile, () => logEpochOf(deps)) }
  const runner = createTaskRunner(deps.clock, deps.log)
  const progress: MoveProgress = new Map()
  let plannedVersion = ''
  /** While an activation waits for a pod to stop, changes of pods matter too. */
  let isActivationDue = false

  const plan = (): void => {
    const state = consensus.state()
    const version = [state.objects, state.nodes, state.workloads].map(versionOfRows).join()
    if (version === plannedVersion && !isActivationDue) return
    plannedVersion = version
    const known = new Set(context.ledger.names())
    /** The volumes for which this node has more to do than to clean up. */
    const active: string[] = []
    isActivationDue = false
    for (const { spec, status } of managedVolumes(state)) {
      if (status === undefined) continue
      const activates = spec.node === self && status.pending !== undefined
      const isActive =
        activates || status.move?.to === self || status.standbys.some(({ node }) => node === self)
      isActivationDue ||= activates
      if (isActive) active.push(spec.name)
      // After a promotion or restore, any node may have files of an earlier epoch.
      if (isActive || status.epoch > 0 || spec.node === self) known.add(spec.name)
    }
    for (const name of progress.keys()) if (findVolume(state, name)?.move?.to !== self) progress.delete(name)
    const tasks = [
      ...[...known].map(name => planTidy(context, name, findVolume(state, name))),
      ...findVolumeGroups(state, active).flatMap(group => planGroup(context, state, group, progress)),
    ]
    runner.set(tasks)
  }

  const unsubscribe = consensus.subscribe(plan)
  plan()
  return {
    receive: (move, byTar) => receiveMove(context, move, { progress, byTar }),
    hasDiverged: name => hasDiverged(context, requireVolume(consensus.state(), name)),
    authorize: request => authorizeRead(context, request),
    checkSource: names => checkSource(context, names),
    checkFiles: async name => void (await checkFiles(context, requireVolume(consensus.state(), name))),
    answer: call => answer(context, call, progress),
    stop() {
      unsubscribe()
      runner.set([])
    },
  }
}
