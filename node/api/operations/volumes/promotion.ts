/** Promotion of a standby copy by a user: a preview with the possible loss, and the promotion itself. */
import {
  findVolumeGroup,
  findWriters,
  listPromotions,
  type Node,
  type Promotion,
  type State,
  silenceOfEndMs,
  slotKey,
  VOLUME_KIND,
  type VolumeGroup,
  volumeRefOf,
} from '../../../../scheduler/index.ts'
import { conflict, Failure, notFound } from '../../../diagnostics/errors.ts'
import { isOwn, ownName } from '../../requests/access.ts'
import { requireNode } from '../../requests/names.ts'
import {
  type Call,
  OPERATOR,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  type Written,
} from '../operation.ts'
import { checkMesosVolume } from '../tenancy/mesos-volumes.ts'

/** A null `to` selects the newest copy on a node where the pods can run. */
type Choice = { readonly name: string; readonly to: string | null }

type PromoteInput = Choice & {
  /** The copy that the user has seen. Null accepts any. */
  readonly copyId: string | null
  readonly isForced: boolean
}

export type PromotionPreview = Promotion & {
  readonly group: VolumeGroup
  /** The name of the volumes' node. */
  readonly from: string
  /** The approximate time until the old pods are fenced. 0 if they are. */
  readonly fencingMs: number
  /** Why the promotion requires `isForced`. Null if it does not. */
  readonly risk: string | null
}

const seconds = (ms: number): string => `${Math.ceil(ms / 1_000)} s`

const requireGroup = (state: State, given: string, { caller }: Call): VolumeGroup => {
  const name = ownName(given, caller)
  checkMesosVolume(caller, 'change', name)
  if (VOLUME_KIND.get(state, name) === undefined)
    throw notFound({ message: `there is no volume ${name}`, try: 'tutti volume ls', facts: { volume: name } })
  const group = findVolumeGroup(state, name)
  if (group === null) throw noCopy(name, 'it has no files yet, or is shared')
  for (const { spec } of group.volumes) {
    if (!isOwn(spec.name, caller))
      throw new Failure('E_FORBIDDEN', {
        message: `volume ${name} can be promoted only together with a volume of another namespace`,
        try: 'use a token that is not bound to a namespace',
      })
    checkMesosVolume(caller, 'change', spec.name)
  }
  return group
}

const noCopy = (name: string, why: string): Failure =>
  conflict({
    message: `volume ${name} has no copy that can be promoted`,
    why,
    try: `tutti volume ls; to start from a backup: tutti volume restore ${name}`,
    facts: { volume: name },
  })

const chooseCopy = (name: string, all: readonly Promotion[], to: Node | null): Promotion => {
  const eligible = all.filter(({ node }) => to === null || node.id === to.id)
  const alive = eligible.filter(({ node }) => node.state === 'alive')
  const chosen = alive.find(({ obstacle }) => obstacle === null) ?? alive[0]
  if (chosen !== undefined) return chosen
  if (eligible[0] !== undefined) throw noCopy(name, `its standby ${eligible[0].node.name} is dead`)
  throw noCopy(name, to === null ? 'no standby has a complete copy' : `node ${to.name} has no complete copy`)
}

const previewPromotion = (
  state: State,
  call: Call,
  { name, to }: Choice,
  nowMs: number,
): PromotionPreview => {
  const group = requireGroup(state, name, call)
  const target = to === null ? null : requireNode(state, to)
  const owner = state.nodes.get(group.owner)
  const from = owner?.name ?? state.departed.get(group.owner) ?? group.owner
  if (target?.id === group.owner)
    throw conflict({ message: `volume ${name} is on ${from} already`, try: 'tutti volume ls' })
  const promotion = chooseCopy(name, listPromotions(state, group, nowMs), target)
  const { leased, unleased } = findWriters(state, group.volumes)
  const waits = leased.map(pod => {
    const { silentMs = 0, stateChangedAtMs } = state.nodes.get(pod.node)!
    return Math.max(1, silenceOfEndMs(pod.lease!) - Math.max(silentMs, nowMs - stateChangedAtMs))
  })
  const isStuck = group.volumes.some(({ status }) => status?.pending?.error !== undefined)
  const risk =
    unleased[0] !== undefined
      ? `${slotKey(unleased[0].workload, unleased[0].slot)} has no lease, so it may still run on ${from} and accept writes`
      : owner?.state === 'alive' && !isStuck
        ? `its node ${from} is alive, so tutti volume move would lose nothing`
        : null
  return { ...promotion, group, from, fencingMs: Math.max(0, ...waits), risk }
}

export const promotionOperations = (deps: OperationDeps) => {
  const preview = async (call: Call, choice: Choice): Promise<PromotionPreview> =>
    previewPromotion(await readForWrite(deps, call), call, choice, deps.clock.wallMs())

  const promote = async (
    call: Call,
    input: PromoteInput,
  ): Promise<Written & { readonly message: string }> => {
    const { name, copyId, isForced } = input
    const { group, node, copy, lossMs, from, fencingMs, risk } = await preview(call, input)
    const rejection = (why: string, hint: string): Failure =>
      conflict({ message: `volume ${name} cannot be promoted now`, why, try: hint, facts: { volume: name } })
    if (risk !== null && !isForced)
      throw rejection(risk, `to promote it anyway: tutti volume promote --force ${name}`)
    if (fencingMs > 0)
      throw rejection(
        `a pod on ${from} may write until its lease has expired`,
        `try again in ${seconds(fencingMs)}`,
      )
    if (copyId !== null && copyId !== copy.id)
      throw rejection(`${node.name} has another copy now`, 'repeat the command')
    const volumes = group.volumes.map(volumeRefOf)
    const index = await submit(deps, call, {
      type: 'volume/Promote',
      volumes,
      to: node.id,
      copyId: copy.id,
      isForced,
    })
    const names = volumes.map(volume => volume.name).join(', ')
    const message = `${names} promoted on ${node.name}: at most ${seconds(lossMs)} of writes stay behind on ${from}`
    return { index, changed: true, message }
  }

  return {
    preview: operation('promote volumes', OPERATOR, preview),
    /** Promotes the copy of the volume's whole group. No input skips the wait for fencing. */
    promote: operation('promote volumes', OPERATOR, promote),
  }
}
