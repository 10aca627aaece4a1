/** Volumes: where their files are, who uses them, and moves to another node. */
import {
  type Labels,
  type Manifest,
  type Node,
  type NodeId,
  type State,
  VOLUME_KIND,
  volumeKey,
} from '../../../../scheduler/index.ts'
import { conflict, Failure, invalid, messageOf, notFound } from '../../../diagnostics/errors.ts'
import type { Peer } from '../../../peers/peer.ts'
import type { PeerReply } from '../../../peers/peer-message.ts'
import type { VolumeHere, VolumeQuestion } from '../../../peers/volume-message.ts'
import { checkCaller, isOwn, ownName } from '../../requests/access.ts'
import { requireNode } from '../../requests/names.ts'
import {
  type Call,
  CLUSTER_OPERATOR,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  VIEWER,
  type Written,
} from '../operation.ts'
import { checkMesosVolume, isVolumeHiddenFrom } from '../tenancy/mesos-volumes.ts'
import { planMove, usersOf, type VolumeSpec } from './move.ts'

/** Nodes that take longer leave the sizes and directories of their volumes open. */
const LIST_TIMEOUT_MS = 3_000
const REMOVE_TIMEOUT_MS = 60_000

export type VolumeRow = {
  readonly spec: VolumeSpec
  /** Null: its node has not told. */
  readonly bytes: number | null
  /** `web.2`, of pods that have not ended. */
  readonly users: readonly string[]
}

type NewVolume = Named & {
  /** A node. Null: that of its first pod. */
  readonly on: string | null
  readonly isShared: boolean
  readonly labels?: Labels
  /** For the mount that makes it, as the driver `local` of Docker has them. */
  readonly options?: Readonly<Record<string, string>>
}

/** By a client of another API, with its document. */
type WrittenVolume = Named & {
  /** Null: as it is. */
  readonly bytes: number | null
  readonly labels: Labels
  readonly manifest: Manifest
  /** As `checkIndex` of the command. */
  readonly lock: number | null
}

export type VolumeChange = Written & { readonly message: string }

type Named = { readonly name: string }

const isVisible = (name: string, caller: Call['caller']): boolean =>
  isOwn(name, caller) && !isVolumeHiddenFrom(caller, name)

/** With its namespace. Throws E_FORBIDDEN. */
const writableName = (asked: string, { caller }: Call): string => {
  const name = ownName(asked, caller)
  checkMesosVolume(caller, 'change', name)
  return name
}

export const volumeOperations = (deps: OperationDeps) => {
  const { gateway, peers, node: self } = deps

  const ask = async (
    node: Node,
    question: VolumeQuestion,
    timeoutMs: number,
  ): Promise<PeerReply | undefined> => {
    const signal = AbortSignal.timeout(timeoutMs)
    const call = { type: 'volume', ...question } as const
    const peer: Peer = { id: node.id, name: node.name }
    const answers =
      node.id === self.id
        ? (deps.answerVolume?.(call, node.id, signal) ?? [])
        : peers.volume(peer, question, signal)
    for await (const answer of answers) return answer
    return undefined
  }

  /** By node. Empty for those that do not answer. */
  const askHomes = async (
    state: State,
    question: VolumeQuestion,
  ): Promise<ReadonlyMap<NodeId, ReadonlyMap<string, VolumeHere>>> => {
    const homes = new Set(volumesOf(state).flatMap(({ node }) => (node === null ? [] : [node])))
    const found = new Map<NodeId, ReadonlyMap<string, VolumeHere>>()
    await Promise.all(
      [...homes].map(async id => {
        const node = state.nodes.get(id)
        if (node?.state !== 'alive') return
        const answer = await ask(node, question, LIST_TIMEOUT_MS).catch(() => undefined)
        if (answer?.type === 'volumes')
          found.set(id, new Map(answer.volumes.map(volume => [volume.name, volume])))
      }),
    )
    return found
  }

  const list = async ({ caller }: Call): Promise<readonly VolumeRow[]> => {
    const state = gateway.state()
    const found = await askHomes(state, { action: 'list' })
    const own = volumesOf(state).filter(({ name }) => isVisible(name, caller))
    return own.map(spec => ({
      spec,
      bytes: (spec.node === null ? null : found.get(spec.node)?.get(spec.name)?.bytes) ?? null,
      users: usersOf(state, spec.name),
    }))
  }

  const places = async ({ caller }: Call): Promise<ReadonlyMap<string, string>> => {
    const state = gateway.state()
    const found = await askHomes(state, { action: 'list', isQuick: true })
    return new Map(
      volumesOf(state).flatMap(({ name, node }) => {
        const path = node === null || !isVisible(name, caller) ? undefined : found.get(node)?.get(name)?.path
        return path === undefined ? [] : [[name, path] as const]
      }),
    )
  }

  const put = async (
    call: Call,
    spec: VolumeSpec,
    { checkIndex, message }: { readonly checkIndex: number | null; readonly message: string },
  ): Promise<VolumeChange> => {
    const index = await submit(deps, call, { type: 'object/Put', spec, checkIndex })
    return { index, changed: true, message }
  }

  const write = async (
    call: Call,
    { name: asked, bytes, labels, manifest, lock: checkIndex }: WrittenVolume,
  ): Promise<Written> => {
    const state = await readForWrite(deps, call)
    const name = writableName(asked, call)
    const before = state.objects.get(volumeKey(name))?.spec
    const { labels: _, ...present } =
      before?.type === 'volume' ? before : { type: 'volume' as const, name, node: null }
    const spec = {
      ...present,
      ...(bytes === null ? {} : { bytes }),
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
    }
    const index = await submit(deps, call, { type: 'object/Put', spec, manifest, checkIndex })
    return { index, changed: (gateway.state().objects.get(volumeKey(name))?.modifiedIndex ?? index) >= index }
  }

  const create = async (
    call: Call,
    { name: asked, on, isShared, labels = {}, options }: NewVolume,
  ): Promise<VolumeChange> => {
    const state = await readForWrite(deps, call)
    const name = writableName(asked, call)
    if (state.objects.has(volumeKey(name)))
      throw new Failure('E_NAME_TAKEN', {
        message: `there is a volume ${name} already`,
        try: 'tutti volume ls',
      })
    const node = on === null ? null : requireNode(state, on)
    // A mount of the kernel reaches directories and devices of the node, and what other machines have.
    if (options !== undefined && !isOnlyMemory(options))
      checkCaller(call.caller, `make volumes by a mount of ${options.device}`, {
        ...OPERATOR,
        grant: 'host-mounts',
      })
    if (isShared && node !== null) throw invalid('a shared volume is on every node: leave the node out')
    const spec: VolumeSpec = {
      type: 'volume',
      name,
      node: node?.id ?? null,
      ...(isShared ? { shared: true } : {}),
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
      ...(options === undefined ? {} : { options }),
    }
    const where = node === null ? 'its first pod decides on which node' : `it is on ${node.name}`
    return put(call, spec, {
      checkIndex: 0,
      message: `volume ${name} created: ${isShared ? 'each node has its own directory' : where}`,
    })
  }

  const remove = async (
    call: Call,
    { name: asked, isForced }: Named & { readonly isForced: boolean },
  ): Promise<VolumeChange> => {
    const state = await readForWrite(deps, call)
    const name = writableName(asked, call)
    const { spec, modifiedIndex } = objectNamed(state, name)
    const home = spec.node === null ? undefined : state.nodes.get(spec.node)
    const isAway = home !== undefined && home.state !== 'alive' && home.state !== 'left'
    if (isAway && !isForced)
      throw new Failure('E_UNREACHABLE', {
        message: `volume ${name} cannot be removed now`,
        why: `its files are on node ${home.name}, which is ${home.state}`,
        try: `wait for that node, or leave the files there: tutti volume rm --force ${name}`,
        facts: { node: home.name },
      })
    // First the object: the state refuses that while a pod uses the volume, and then no pod can begin to.
    const index = await submit(deps, call, {
      type: 'object/Remove',
      key: volumeKey(name),
      checkIndex: modifiedIndex,
    })
    if (home === undefined || home.state === 'left')
      return { index, changed: true, message: `volume ${name} removed` }
    const answer = isAway
      ? undefined
      : await ask(home, { action: 'remove', name }, REMOVE_TIMEOUT_MS).catch(thrown => messageOf(thrown))
    const isGone = typeof answer === 'object' && answer.type === 'volume' && answer.isDone
    const files = isGone ? 'with its files' : `its files are still on node ${home.name}`
    return { index, changed: true, message: `volume ${name} removed, ${files}` }
  }

  const move = async (
    call: Call,
    { name, to, isForced }: Named & { readonly to: string; readonly isForced: boolean },
  ): Promise<VolumeChange> => {
    const state = await readForWrite(deps, call)
    const { spec, modifiedIndex: checkIndex } = objectNamed(state, name)
    const { wanted, message } = planMove(state, spec, { to: requireNode(state, to), isForced })
    return wanted === null
      ? { index: state.index, changed: false, message }
      : put(call, wanted, { checkIndex, message })
  }

  /** Nothing changes if another node has it by now. */
  const settle = async (
    call: Call,
    { name: asked, on }: Named & { readonly on: NodeId },
  ): Promise<Written> => {
    const state = await readForWrite(deps, call)
    const name = writableName(asked, call)
    const row = state.objects.get(volumeKey(name))
    const present = row?.spec.type === 'volume' ? row.spec : ({ type: 'volume', name } as const)
    if ('node' in present && present.node !== null) {
      if (present.node === on) return { index: state.index, changed: false }
      throw conflict(`volume ${name} has just been made on another node`)
    }
    const spec: VolumeSpec = { ...present, node: on }
    const checkIndex = row?.modifiedIndex ?? 0
    return { index: await submit(deps, call, { type: 'object/Put', spec, checkIndex }), changed: true }
  }

  return {
    list: operation('list volumes', VIEWER, (call: Call, _: undefined) => list(call)),
    /** The directories of volumes on their nodes, by name. */
    places: operation('list volumes', VIEWER, (call: Call, _: undefined) => places(call)),
    create: operation('create volumes', OPERATOR, create),
    put: operation('change volumes', OPERATOR, write),
    /** One that no pod has used yet is on this node from now on. Made when missing. */
    settle: operation('create volumes', OPERATOR, settle),
    /** With its files. */
    remove: operation('remove volumes', OPERATOR, remove),
    /** Begins the move. The other node carries it out, and goes on with it after an interruption. */
    move: operation('move volumes', CLUSTER_OPERATOR, move),
  }
}

const TMPFS_OPTION =
  /^(?:(?:size|mode|uid|gid|nr_blocks|nr_inodes)=\w+%?|(?:no)?(?:exec|suid|dev|atime)|relatime|r[ow])?$/

/** The type alone does not tell: with the option `bind`, the kernel ignores it and mounts the directory that `device` names. */
const isOnlyMemory = ({ type, o = '' }: Readonly<Record<string, string>>): boolean =>
  type === 'tmpfs' && o.split(',').every(option => TMPFS_OPTION.test(option))

const volumesOf = (state: State): readonly VolumeSpec[] =>
  VOLUME_KIND.list(state)
    .map(({ spec }) => spec)
    .sort((a, b) => (a.name < b.name ? -1 : 1))

const objectNamed = (state: State, name: string) => {
  const object = VOLUME_KIND.get(state, name)
  if (object !== undefined) return object
  throw notFound({
    message: `there is no volume ${name}`,
    try: 'tutti volume ls',
    facts: { volume: name },
  })
}
