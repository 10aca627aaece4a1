/** Volume operations: list, create, remove, and move to another node. A volume's files are on one node, its "home". */

import {
  isSame,
  isSharedStorage,
  type Labels,
  type Manifest,
  type NodeId,
  type State,
  VOLUME_KIND,
  type Volume,
  type VolumePolicy,
  type VolumeStatus,
  volumeKey,
} from '../../../../scheduler/index.ts'
import { conflict, Failure, invalid, messageOf, notFound } from '../../../diagnostics/errors.ts'
import type { VolumeHere, VolumeQuestion } from '../../../peers/volume-message.ts'
import { type JsonMap, omitUndefined } from '../../manifests/json.ts'
import { isOwn, ownName } from '../../requests/access.ts'
import { requireNode } from '../../requests/names.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  VIEWER,
  type Written,
} from '../operation.ts'
import { checkMesosVolume, isVolumeHiddenFrom } from '../tenancy/mesos-volumes.ts'
import { createCallNode } from './call-node.ts'
import { checkDependents, driverOperations, sharersOf } from './drivers.ts'
import { usersOf, type VolumeSpec } from './move.ts'
import { checkVolumePolicy, describePolicy, patchPolicy } from './policies.ts'
import { transferOperations } from './transfers.ts'

/** If a node takes longer, its volumes are listed without sizes and paths. */
const LIST_TIMEOUT_MS = 3_000
const REMOVE_TIMEOUT_MS = 60_000

export type VolumeRow = {
  readonly spec: VolumeSpec
  readonly status: VolumeStatus | null
  /** The size on disk. Null if the volume's node has not reported it. */
  readonly bytes: number | null
  /** The unfinished pods that use the volume, such as `web.2`. */
  readonly users: readonly string[]
}

type NewVolume = Named & {
  /** The node for the volume. Null binds it to the node of its first pod. */
  readonly on: string | null
  readonly isShared: boolean
  /** The fields of the volume's policy, as in a workload file. */
  readonly policy?: JsonMap
  readonly labels?: Labels
}

/** The storage that a PersistentVolume gives a claim. Writing the PersistentVolume has required host access. */
export type ClaimedStorage = Pick<
  Volume,
  'node' | 'shared' | 'options' | 'exclusive' | 'persistentVolume' | 'unbound'
>

/** A volume that a client of another API writes, with that client's document. */
type WrittenVolume = Named & {
  /** The requested size. Null leaves it unchanged. */
  readonly bytes: number | null
  readonly labels: Labels
  readonly manifest: Manifest
  /** Only for a volume that is new or unbound. */
  readonly storage?: ClaimedStorage
  /** Null removes the policy. If absent, it is unchanged. */
  readonly policy?: VolumePolicy | null
  /** An optimistic lock, used as the command's `checkIndex`. */
  readonly lock: number | null
}

export type VolumeChange = Written & { readonly message: string }

type Named = { readonly name: string }

const isVisible = (name: string, caller: Call['caller']): boolean =>
  isOwn(name, caller) && !isVolumeHiddenFrom(caller, name)

/** Returns the name with its namespace. Throws E_FORBIDDEN if the caller may not change the volume. */
const writableName = (given: string, { caller }: Call): string => {
  const name = ownName(given, caller)
  checkMesosVolume(caller, 'change', name)
  return name
}

export const volumeOperations = (deps: OperationDeps) => {
  const { gateway } = deps
  const callNode = createCallNode(deps)

  /** Queries every node that has volumes. Returns the volumes by node, without the nodes that do not respond. */
  const queryHomes = async (
    state: State,
    query: VolumeQuestion,
  ): Promise<ReadonlyMap<NodeId, ReadonlyMap<string, VolumeHere>>> => {
    const homes = new Set(volumesOf(state).flatMap(({ node }) => (node === null ? [] : [node])))
    const found = new Map<NodeId, ReadonlyMap<string, VolumeHere>>()
    await Promise.all(
      [...homes].map(async id => {
        const node = state.nodes.get(id)
        if (node?.state !== 'alive') return
        const response = await callNode(node, query, LIST_TIMEOUT_MS).catch(() => undefined)
        if (response?.type === 'volumes')
          found.set(id, new Map(response.volumes.map(volume => [volume.name, volume])))
      }),
    )
    return found
  }

  const list = async ({ caller }: Call): Promise<readonly VolumeRow[]> => {
    const state = gateway.state()
    const found = await queryHomes(state, { action: 'list' })
    const own = volumesOf(state).filter(({ name }) => isVisible(name, caller))
    return own.map(spec => ({
      spec,
      status: VOLUME_KIND.get(state, spec.name)?.status ?? null,
      bytes: (spec.node === null ? null : found.get(spec.node)?.get(spec.name)?.bytes) ?? null,
      users: isSharedStorage(spec) ? sharersOf(state, spec) : usersOf(state, spec.name),
    }))
  }

  const listPaths = async ({ caller }: Call): Promise<ReadonlyMap<string, string>> => {
    const state = gateway.state()
    const found = await queryHomes(state, { action: 'list', isQuick: true })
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
    { name: given, bytes, labels, manifest, storage, policy: desired, lock: checkIndex }: WrittenVolume,
  ): Promise<Written> => {
    const state = await readForWrite(deps, call)
    const name = writableName(given, call)
    const before = state.objects.get(volumeKey(name))?.spec
    const {
      labels: _,
      policy: previous,
      ...current
    }: VolumeSpec = before?.type === 'volume' ? before : { type: 'volume', name, node: null }
    const policy = desired === undefined ? previous : (desired ?? undefined)
    await checkVolumePolicy(call.caller, state, { volume: name, before: previous, after: policy })
    const { unbound: _unbound, ...bindable } = current as VolumeSpec
    const spec = {
      ...(storage === undefined ? current : { ...bindable, ...storage }),
      ...omitUndefined({ policy }),
      ...(bytes === null ? {} : { bytes }),
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
    }
    const index = await submit(deps, call, { type: 'object/Put', spec, manifest, checkIndex })
    return { index, changed: (gateway.state().objects.get(volumeKey(name))?.modifiedIndex ?? index) >= index }
  }

  const create = async (
    call: Call,
    { name: given, on, isShared, labels = {}, policy: fields = {} }: NewVolume,
  ): Promise<VolumeChange> => {
    const state = await readForWrite(deps, call)
    const name = writableName(given, call)
    if (state.objects.has(volumeKey(name)))
      throw new Failure('E_NAME_TAKEN', {
        message: `there is a volume ${name} already`,
        try: 'tutti volume ls',
      })
    const node = on === null ? null : requireNode(state, on)
    if (isShared && node !== null) throw invalid('a shared volume is on every node: leave the node out')
    const policy = patchPolicy(undefined, fields)
    await checkVolumePolicy(call.caller, state, { volume: name, before: undefined, after: policy })
    const spec: VolumeSpec = {
      type: 'volume',
      ...omitUndefined({ policy }),
      name,
      node: node?.id ?? null,
      ...(isShared ? { shared: true } : {}),
      ...(Object.keys(labels).length > 0 ? { labels } : {}),
    }
    const where = node === null ? 'its first pod decides on which node' : `it is on ${node.name}`
    return put(call, spec, {
      checkIndex: 0,
      message: `volume ${name} created: ${isShared ? 'each node has its own directory' : where}`,
    })
  }

  const setPolicy = async (
    call: Call,
    { name: given, fields }: Named & { readonly fields: JsonMap },
  ): Promise<VolumeChange> => {
    const state = await readForWrite(deps, call)
    const name = writableName(given, call)
    const { spec, modifiedIndex: checkIndex } = requireVolume(state, name)
    const { policy: before, ...others } = spec
    const after = patchPolicy(before, fields)
    const message = `volume ${name}: ${describePolicy(after)}`
    if (isSame(before, after)) return { index: state.index, changed: false, message }
    await checkVolumePolicy(call.caller, state, { volume: name, before, after })
    return put(call, { ...others, ...omitUndefined({ policy: after }) }, { checkIndex, message })
  }

  const remove = async (
    call: Call,
    { name: given, isForced }: Named & { readonly isForced: boolean },
  ): Promise<VolumeChange> => {
    const state = await readForWrite(deps, call)
    const name = writableName(given, call)
    const { spec, modifiedIndex } = requireVolume(state, name)
    checkDependents(state, spec)
    const home = spec.node === null ? undefined : state.nodes.get(spec.node)
    const isUnreachable = home !== undefined && home.state !== 'alive' && home.state !== 'left'
    if (isUnreachable && !isForced)
      throw new Failure('E_UNREACHABLE', {
        message: `volume ${name} cannot be removed now`,
        why: `its files are on node ${home.name}, which is ${home.state}`,
        try: `wait for that node, or leave the files there: tutti volume rm --force ${name}`,
        facts: { node: home.name },
      })
    // The object is removed before the files: the state machine rejects that while a pod uses the volume, and
    // afterwards no pod can start to use it.
    const index = await submit(deps, call, {
      type: 'object/Remove',
      key: volumeKey(name),
      checkIndex: modifiedIndex,
    })
    if (isSharedStorage(spec))
      return { index, changed: true, message: `volume ${name} removed; its files stay on the shared storage` }
    if (home === undefined || home.state === 'left')
      return { index, changed: true, message: `volume ${name} removed` }
    const response = isUnreachable
      ? undefined
      : await callNode(home, { action: 'remove', name }, REMOVE_TIMEOUT_MS).catch(thrown => messageOf(thrown))
    const isGone = typeof response === 'object' && response.type === 'volume' && response.isDone
    const files =
      isGone && spec.persistentVolume === undefined
        ? 'with its files'
        : `its files are still on node ${home.name}`
    return { index, changed: true, message: `volume ${name} removed, ${files}` }
  }

  /** Throws E_CONFLICT if the volume has meanwhile been bound to another node. */
  const settle = async (
    call: Call,
    { name: given, on }: Named & { readonly on: NodeId },
  ): Promise<Written> => {
    const state = await readForWrite(deps, call)
    const name = writableName(given, call)
    const row = state.objects.get(volumeKey(name))
    const current = row?.spec.type === 'volume' ? row.spec : ({ type: 'volume', name } as const)
    if ('node' in current && current.node !== null) {
      if (current.node === on) return { index: state.index, changed: false }
      throw conflict(`volume ${name} has just been created on another node`)
    }
    const spec: VolumeSpec = { ...current, node: on }
    const checkIndex = row?.modifiedIndex ?? 0
    return { index: await submit(deps, call, { type: 'object/Put', spec, checkIndex }), changed: true }
  }

  return {
    ...driverOperations(deps),
    list: operation('list volumes', VIEWER, (call: Call, _: undefined) => list(call)),
    /** Returns each volume's directory on its node, by volume name. */
    places: operation('list volumes', VIEWER, (call: Call, _: undefined) => listPaths(call)),
    create: operation('create volumes', OPERATOR, create),
    put: operation('change volumes', OPERATOR, write),
    /** Changes the given fields of a volume's backup and replication policy. */
    setPolicy: operation('change volumes', OPERATOR, setPolicy),
    /** Binds a volume that no pod has used yet to the given node. Creates the volume if it is missing. */
    settle: operation('create volumes', OPERATOR, settle),
    /** Removes a volume and its files. */
    remove: operation('remove volumes', OPERATOR, remove),
    ...transferOperations(deps, callNode),
  }
}

const volumesOf = (state: State): readonly VolumeSpec[] =>
  VOLUME_KIND.list(state)
    .map(({ spec }) => spec)
    .sort((a, b) => (a.name < b.name ? -1 : 1))

const requireVolume = (state: State, name: string) => {
  const object = VOLUME_KIND.get(state, name)
  if (object !== undefined) return object
  throw notFound({
    message: `there is no volume ${name}`,
    try: 'tutti volume ls',
    facts: { volume: name },
  })
}
