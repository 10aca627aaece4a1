/** Operations on the files behind volumes: moves with their progress, and the data that nodes have set aside. */
import {
  findVolumeGroup,
  type Node,
  protocolLevel,
  type State,
  VOLUME_KIND,
  type VolumeObject,
  volumeRefOf,
} from '../../../../scheduler/index.ts'
import { Failure, notFound } from '../../../diagnostics/errors.ts'
import { isOwn, ownName } from '../../requests/access.ts'
import { requireNode } from '../../requests/names.ts'
import {
  type Call,
  CLUSTER_OPERATOR,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  recordAuditEvent,
  submit,
  transaction,
  VIEWER,
  type Written,
} from '../operation.ts'
import { checkMesosVolume, isVolumeHiddenFrom } from '../tenancy/mesos-volumes.ts'
import type { CallNode } from './call-node.ts'
import { planMove, usersOf } from './move.ts'
import { EARLIER_VERSION_WARNING, findTarWarning } from './tar-warning.ts'

const QUERY_TIMEOUT_MS = 5_000
const REMOVE_TIMEOUT_MS = 600_000
/** The first protocol with pre-copy, rsync and set-aside data. */
const PRE_COPY_PROTOCOL = 5

type Named = { readonly name: string }
type Change = Written & { readonly message: string }

export type MoveProgress = {
  readonly node: string | null
  readonly to: string | null
  readonly phase: 'fetching-images' | 'copying' | 'switching' | null
  readonly receivedBytes: number | null
  readonly error: string | null
}

export type SetAsideRow = {
  readonly volume: string
  readonly node: string
  readonly label: string
  readonly atMs: number
  /** Null if the node does not respond. */
  readonly path: string | null
}

const isVisible = (name: string, { caller }: Call): boolean =>
  isOwn(name, caller) && !isVolumeHiddenFrom(caller, name)

const noVolume = (name: string): Failure =>
  notFound({ message: `there is no volume ${name}`, try: 'tutti volume ls', facts: { volume: name } })

export const transferOperations = (deps: OperationDeps, callNode: CallNode) => {
  const { gateway } = deps

  const moveWithPreCopy = async (
    call: Call,
    state: State,
    rows: readonly VolumeObject[],
    to: Node,
  ): Promise<Change> => {
    const names = rows.map(({ spec }) => spec.name)
    const from = state.nodes.get(rows[0]!.spec.node!)!
    const subject = names.length === 1 ? `volume ${names[0]} moves` : `volumes ${names.join(', ')} move`
    if (rows.every(({ status }) => status?.move?.to === to.id))
      return { index: state.index, changed: false, message: `${subject} to ${to.name} already` }
    const warning = await findTarWarning(callNode, names[0]!, [from, to])
    const index = await submit(deps, call, { type: 'volume/Move', volumes: rows.map(volumeRefOf), to: to.id })
    const users = [...new Set(names.flatMap(name => usersOf(state, name)))]
    const note =
      users.length === 0 || warning !== null
        ? ''
        : `; ${users.join(', ')} will stop only for the last changes`
    const lines = [
      `${subject} from ${from.name} to ${to.name}${note}`,
      ...(warning === null ? [] : [warning]),
    ]
    return { index, changed: true, message: lines.join('\n') }
  }

  /** Moves the volume together with the others that its pods mount. */
  const move = async (
    call: Call,
    input: Named & { readonly to: string; readonly isForced: boolean },
  ): Promise<Change> => {
    const { name, isForced } = input
    const state = await readForWrite(deps, call)
    const named = VOLUME_KIND.get(state, name)
    if (named === undefined) throw noVolume(name)
    const to = requireNode(state, input.to)
    const rows = findVolumeGroup(state, name)?.volumes ?? [named]
    const plans = [named, ...rows.filter(row => row !== named)].map(row => ({
      row,
      ...planMove(state, row.spec, { to, isForced }),
    }))
    const moving = rows.filter(({ status }) => status?.move !== undefined)
    if (named.spec.node === to.id && moving.length > 0) {
      const index = await submit(deps, call, {
        type: 'volume/Move',
        volumes: moving.map(volumeRefOf),
        to: null,
      })
      return { index, changed: true, message: `volume ${name} is on ${to.name}, and stays there` }
    }
    const hasTransfer = plans.some(({ desired }) => desired?.movingTo !== undefined)
    if (hasTransfer && protocolLevel(state) >= PRE_COPY_PROTOCOL)
      return moveWithPreCopy(call, state, rows, to)
    const changes = plans.flatMap(({ row, desired }) =>
      desired === null ? [] : [{ spec: desired, checkIndex: row.modifiedIndex }],
    )
    const warnings = hasTransfer ? [EARLIER_VERSION_WARNING] : []
    const message = [...plans.map(plan => plan.message), ...warnings].join('\n')
    if (changes.length === 0) return { index: state.index, changed: false, message }
    const { index } = await transaction(deps, call, async () => {
      for (const change of changes) await submit(deps, call, { type: 'object/Put', ...change })
    })
    return { index, changed: true, message }
  }

  const readMove = async (call: Call, { name: given }: Named): Promise<MoveProgress> => {
    const name = ownName(given, call.caller)
    const state = gateway.state()
    const row = isVisible(name, call) ? VOLUME_KIND.get(state, name) : undefined
    if (row === undefined) throw noVolume(name)
    const { spec, status } = row
    const node = spec.node === null ? null : (state.nodes.get(spec.node)?.name ?? spec.node)
    const id = spec.movingTo ?? status?.move?.to
    const target = id === undefined ? undefined : state.nodes.get(id)
    if (target === undefined) return { node, to: null, phase: null, receivedBytes: null, error: null }
    const absent = [target, state.nodes.get(spec.node!)].find(
      each => each !== undefined && each.state !== 'alive',
    )
    const response =
      status?.move === undefined || target.state !== 'alive'
        ? undefined
        : await callNode(target, { action: 'progress', name }, QUERY_TIMEOUT_MS).catch(() => undefined)
    const progress = response?.type === 'volumeProgress' ? response : null
    const running = progress?.isFetchingImages ? 'fetching-images' : 'copying'
    return {
      node,
      to: target.name,
      phase: spec.movingTo === undefined ? running : 'switching',
      receivedBytes: progress?.bytes ?? null,
      error: absent === undefined ? (status?.move?.error ?? null) : `node ${absent.name} is ${absent.state}`,
    }
  }

  /** Asks the nodes, because set-aside data outlives its volume. The state has the entries of those that do not respond. */
  const listSetAside = async (call: Call): Promise<readonly SetAsideRow[]> => {
    const state = gateway.state()
    if (protocolLevel(state) < PRE_COPY_PROTOCOL) return []
    const recorded = VOLUME_KIND.list(state).flatMap(({ spec, status }) =>
      (status?.setAside ?? []).map(entry => ({ ...entry, volume: spec.name, path: null })),
    )
    const listOn = async (node: Node): Promise<readonly SetAsideRow[]> => {
      const response =
        node.state === 'alive'
          ? await callNode(node, { action: 'listAside' }, QUERY_TIMEOUT_MS).catch(() => undefined)
          : undefined
      const rows =
        response?.type === 'volumeSides'
          ? response.sides.map(({ name, ...side }) => ({ ...side, volume: name }))
          : recorded.filter(entry => entry.node === node.id)
      return rows.map(row => ({ ...row, node: node.name }))
    }
    const rows = (await Promise.all([...state.nodes.values()].map(listOn))).flat()
    return rows.filter(({ volume }) => isVisible(volume, call)).sort((a, b) => a.atMs - b.atMs)
  }

  const removeSetAside = async (
    call: Call,
    input: Named & { readonly on: string; readonly label: string },
  ): Promise<Change> => {
    const name = ownName(input.name, call.caller)
    checkMesosVolume(call.caller, 'change', name)
    const { label } = input
    const state = await readForWrite(deps, call)
    const node = requireNode(state, input.on)
    if (node.state !== 'alive')
      throw new Failure('E_UNREACHABLE', {
        message: `${label} of volume ${name} cannot be removed now`,
        why: `its node ${node.name} is ${node.state}`,
        try: 'wait for that node: tutti nodes',
      })
    const response =
      protocolLevel(state) < PRE_COPY_PROTOCOL
        ? undefined
        : await callNode(node, { action: 'removeAside', name, label }, REMOVE_TIMEOUT_MS)
    if (response?.type !== 'volume' || !response.isDone)
      throw notFound({ message: `volume ${name} has no set-aside data ${label}`, try: 'tutti volume aside' })
    recordAuditEvent(deps, call, {
      action: 'volume/RemoveAside',
      target: `volume/${name}`,
      detail: `${label} on node ${node.name}`,
    })
    return {
      index: state.index,
      changed: true,
      message: `${label} of volume ${name} removed from ${node.name}`,
    }
  }

  return {
    /** Starts or cancels a move. The target node copies the files, and resumes after an interruption. */
    move: operation('move volumes', CLUSTER_OPERATOR, move),
    readMove: operation('list volumes', VIEWER, readMove),
    listSetAside: operation('list volumes', VIEWER, (call: Call, _: undefined) => listSetAside(call)),
    removeSetAside: operation('remove volumes', OPERATOR, removeSetAside),
  }
}
