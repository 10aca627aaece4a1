/**
 * Operations on backups of volumes: list, create, restore and remove. A backup runs on the volume's node, and a restore
 * on the node that receives the files. On any other node the operation returns that node, and the route forwards.
 */
import {
  isPlainVolume,
  type Node,
  type NodeId,
  protocolLevel,
  type State,
  VOLUME_KIND,
  validateName,
} from '../../../../scheduler/index.ts'
import { NODES_TARGET, TARGET_KIND } from '../../../backups/records.ts'
import { checkBackupId, findBackup, findGroup } from '../../../backups/volumes/choose.ts'
import { groupOf } from '../../../backups/volumes/group.ts'
import {
  type Backup,
  type CreatedBackup,
  shortIdOf,
  type VolumeBackups,
} from '../../../backups/volumes/volume-backups.ts'
import { conflict, Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { checkCaller, ownName } from '../../requests/access.ts'
import { requireNode } from '../../requests/names.ts'
import { authorOf } from '../../requests/request.ts'
import {
  type Call,
  CLUSTER_OPERATOR,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  recordAuditEvent,
  VIEWER,
} from '../operation.ts'
import { checkMesosVolume } from '../tenancy/mesos-volumes.ts'
import { type JobEvent, streamJob } from './job-stream.ts'

type Named = { readonly name: string; readonly target: string | null }

type RestoreInput = Named & {
  readonly id: string | null
  readonly as: string | null
  readonly on: string | null
  readonly isForced: boolean
  /** What to restore in place if the backup has a group. Null makes that an error. */
  readonly scope: 'group' | 'only' | null
}

export type Restored = { readonly name: string; readonly from: Backup; readonly isReplaced: boolean }

export type Job<Item> = { readonly runsOn: Node } | { readonly events: AsyncIterable<JobEvent<Item>> }

/** Returns the name with its namespace. The name becomes a path on the target, and the volume need not exist. */
const checkedName = (given: string, { caller }: Call): string => {
  const name = ownName(given, caller)
  checkMesosVolume(caller, 'use backups of', name)
  const [problem] = validateName(name)
  if (problem !== undefined)
    throw invalid({ message: `"${given}" is not a volume name`, why: problem.message })
  return name
}

const checkTarget = (state: State, target: string | null): void => {
  if (target !== null && target !== NODES_TARGET && TARGET_KIND.get(state, target) === undefined)
    throw notFound({ message: `there is no backup target ${target}`, try: 'tutti backup-target ls' })
}

const checkOwnFiles = (state: State, name: string): void => {
  const spec = VOLUME_KIND.get(state, name)?.spec
  if (spec !== undefined && !isPlainVolume(spec))
    throw invalid({
      message: `volume ${name} does not support backups`,
      why: 'it is shared, or has a driver or mount options, so its files are not a directory of one node',
      try: 'back up the storage where it is served',
    })
}

/** As for `volume move`. Besides, a tenant cannot know whether an unreachable machine is off. */
const checkMayMove = ({ caller }: Call): void =>
  checkCaller(caller, 'restore a volume in place on another node', CLUSTER_OPERATOR)

/** A pod cannot run while its volumes are on different nodes. Those of a dead node may be restored one by one. */
const checkStaysTogether = (state: State, volumes: readonly Restored[], to: Node): void => {
  for (const { name } of volumes) {
    const owner = state.nodes.get(VOLUME_KIND.get(state, name)?.spec.node as NodeId)
    const left = groupOf(state, name).find(member => !volumes.some(each => each.name === member))
    if (owner?.state === 'alive' && owner.id !== to.id && left !== undefined)
      throw conflict({
        message: `volume ${name} cannot be restored on ${to.name}`,
        why: `a pod also mounts ${left}, which would stay on ${owner.name}`,
        try: 'restore it without --on, and then use tutti volume move',
      })
  }
}

/** Returns the node that receives the files of a restore. */
const chooseNode = (
  state: State,
  { name, as, on }: Pick<RestoreInput, 'name' | 'as' | 'on'>,
  self: string,
): Node => {
  const owner = state.nodes.get(VOLUME_KIND.get(state, name)?.spec.node as NodeId)
  const isUsable = owner !== undefined && (as === null ? owner.state !== 'left' : owner.state === 'alive')
  const node = on !== null ? requireNode(state, on) : isUsable ? owner : state.nodes.get(self as NodeId)!
  if (node.state === 'alive') return node
  throw new Failure('E_UNREACHABLE', {
    message: `volume ${as ?? name} cannot be restored on ${node.name}`,
    why: `that node is ${node.state}`,
    try: `choose another node: tutti volume restore ${name} --on NODE`,
    facts: { node: node.name },
  })
}

export const volumeBackupOperations = (deps: OperationDeps) => {
  const { gateway, clock, node: self } = deps

  const load = (): Promise<VolumeBackups> => {
    if (deps.volumeBackups === undefined)
      throw invalid(`node ${self.name} does not support backups of volumes`)
    if (protocolLevel(gateway.state()) < 5)
      throw new Failure('E_VERSION', {
        message: 'backups of volumes require that all nodes are upgraded',
        try: 'tutti nodes -o wide',
      })
    return deps.volumeBackups()
  }

  const list = async (call: Call, { name, target }: Named) => {
    const query = { name: checkedName(name, call), target, signal: call.signal }
    checkTarget(gateway.state(), target)
    const listing = await (await load()).list(query)
    if (listing.backups.length === 0 && listing.failures.length > 0) throw listing.failures[0]
    return listing
  }

  const create = async (
    call: Call,
    {
      isOnly,
      isVerified,
      target,
      ...input
    }: Named & { readonly isOnly: boolean; readonly isVerified: boolean },
  ): Promise<Job<CreatedBackup>> => {
    const name = checkedName(input.name, call)
    const service = await load()
    const state = await readForWrite(deps, call)
    const spec = VOLUME_KIND.get(state, name)?.spec
    if (spec === undefined)
      throw notFound({
        message: `there is no volume ${name}`,
        try: 'tutti volume ls',
        facts: { volume: name },
      })
    checkOwnFiles(state, name)
    checkTarget(state, target)
    if (spec.node === null)
      throw conflict({ message: `volume ${name} has no files yet`, why: 'no pod has used it' })
    const owner = state.nodes.get(spec.node)
    if (owner?.state !== 'alive')
      throw new Failure('E_UNREACHABLE', {
        message: `volume ${name} cannot be backed up now`,
        why:
          owner === undefined ? 'its node has left the cluster' : `its node ${owner.name} is ${owner.state}`,
        try: `see its earlier backups: tutti volume backups ${name}`,
      })
    if (owner.id !== self.id) return { runsOn: owner }
    const names = (isOnly ? [name] : groupOf(state, name)).map(member => checkedName(member, call))
    recordAuditEvent(deps, call, { action: 'back up volume', target: names.join(', '), detail: target ?? '' })
    const order = { names, target, isVerified, isScheduled: false }
    const first = { volume: name, phase: 'waiting' } as const
    return { events: streamJob({ clock, first }, report => service.backUp(order, report)) }
  }

  const restore = async (
    call: Call,
    { id, on, target, isForced, scope, ...input }: RestoreInput,
  ): Promise<Job<Restored>> => {
    const name = checkedName(input.name, call)
    const as = input.as === null ? null : checkedName(input.as, call)
    if (id !== null) checkBackupId(id)
    if (as !== null && scope === 'group')
      throw invalid({
        message: 'a group is restored only in place',
        try: 'restore each volume with --as, from backups with the same time',
      })
    const service = await load()
    const state = await readForWrite(deps, call)
    const existing = VOLUME_KIND.get(state, as ?? name)?.spec
    if (as !== null && existing !== undefined)
      throw new Failure('E_NAME_TAKEN', {
        message: `there is a volume ${as} already`,
        try: 'choose another name',
      })
    checkOwnFiles(state, as ?? name)
    checkTarget(state, target)
    const node = chooseNode(state, { name, as, on }, self.id)
    if (isForced || (on !== null && (existing?.node ?? node.id) !== node.id)) checkMayMove(call)
    if (node.id !== self.id) return { runsOn: node }
    const { signal, caller } = call
    const events = streamJob<Restored>({ clock, first: { volume: name, phase: 'search' } }, async report => {
      const backup = await findBackup(service, state, { name, id, target, signal })
      if (as === null && scope === null && backup.group.length > 0)
        throw invalid({
          message: `backup ${shortIdOf(backup)} of ${name} belongs to a group with ${backup.group.join(', ')}`,
          why: 'files from different times may not fit together',
          try: 'add --group to restore all of them, or --only',
        })
      const others = scope === 'group' ? await findGroup(service, backup, { target, signal }) : []
      const volumes = [backup, ...others].map((from): Restored => {
        const into = checkedName(as ?? from.volume, call)
        const owner = VOLUME_KIND.get(state, into)?.spec.node ?? null
        checkOwnFiles(state, into)
        if (owner !== null && owner !== node.id) checkMayMove(call)
        return { name: into, from, isReplaced: owner !== null }
      })
      checkStaysTogether(state, volumes, node)
      await service.restore(
        { volumes, isInPlace: as === null, isForced, by: authorOf(caller), signal },
        report,
      )
      return volumes
    })
    return { events }
  }

  const remove = async (call: Call, { id, ...input }: { readonly name: string; readonly id: string }) => {
    const name = checkedName(input.name, call)
    checkBackupId(id)
    const service = await load()
    const backup = await findBackup(service, gateway.state(), { name, id, target: null, signal: call.signal })
    await service.remove(backup)
    recordAuditEvent(deps, call, { action: 'remove backup', target: name, detail: shortIdOf(backup) })
    return {
      index: gateway.state().index,
      changed: true,
      message: `backup ${shortIdOf(backup)} of ${name} removed`,
    }
  }

  return {
    list: operation('list backups of volumes', VIEWER, list),
    create: operation('back up volumes', OPERATOR, create),
    restore: operation('restore volumes', OPERATOR, restore),
    remove: operation('remove backups of volumes', OPERATOR, remove),
  }
}
