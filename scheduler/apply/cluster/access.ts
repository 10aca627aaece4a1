/** Applies the commands that initialize the cluster, change its settings, and create or revoke tokens. */

import { validateCidrs } from '../../rules/network/ranges.ts'
import { VOTERS_MAX_CHOICES, VOTERS_MAX_DEFAULT } from '../../rules/nodes/voters.ts'
import { regionLossMsOf, ZONE_LOSS_MS_MAX, zoneLossMsOf } from '../../rules/nodes/zone-loss.ts'
import { isStallTimeout, STALL_TIMEOUT_MS_MAX, stallTimeoutMsOf } from '../../rules/pods/stalled-node.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { setCluster, type Tables } from '../../state/tables.ts'
import { withNumber } from '../network/ranges.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { buildNode, checkRegistration } from './nodes.ts'

type Init = Extract<Command, { type: 'cluster/Init' }>
type SetVoters = Extract<Command, { type: 'cluster/SetVoters' }>
type SetZoneLoss = Extract<Command, { type: 'cluster/SetZoneLoss' }>
type SetRegionLoss = Extract<Command, { type: 'cluster/SetRegionLoss' }>
type SetStallTimeout = Extract<Command, { type: 'cluster/SetStallTimeout' }>
type Create = Extract<Command, { type: 'token/Create' }>
type Revoke = Extract<Command, { type: 'token/Revoke' }>

export const initCluster = (tables: Tables, { cluster, node }: Init, step: ApplyContext): Refusal | null => {
  if (tables.cluster)
    return refuse('E_ALREADY_INITIALISED', `cluster ${tables.cluster.name} exists already`, {
      cluster: tables.cluster.id,
    })
  const refusal = checkRegistration(tables, node)
  if (refusal) return refusal
  const problem = cluster.network === undefined ? null : validateCidrs(cluster.network)
  if (problem !== null) return refuse('E_INVALID', problem)
  setCluster(tables, cluster)
  tables.nodes.set(node.id, withNumber(tables, { ...buildNode(node, {}, step), hasLog: true }))
  return null
}

export const setVoters = (tables: Tables, { votersMax }: SetVoters): Refusal | null => {
  const { cluster } = tables
  if (!VOTERS_MAX_CHOICES.includes(votersMax))
    return refuse(
      'E_INVALID',
      `${votersMax} is not a valid voter count: choose ${VOTERS_MAX_CHOICES.join(', ')}`,
      {
        votersMax,
      },
    )
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  if (votersMax === (cluster.votersMax ?? VOTERS_MAX_DEFAULT)) return null
  setCluster(tables, { ...cluster, votersMax })
  return null
}

export const setZoneLoss = (tables: Tables, { waitMs }: SetZoneLoss): Refusal | null => {
  const { cluster } = tables
  const refusal = checkWait(waitMs, 'zone')
  if (refusal) return refusal
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  if (zoneLossMsOf(cluster) === waitMs) return null
  setCluster(tables, { ...cluster, zoneLossMs: waitMs })
  return null
}

export const setRegionLoss = (tables: Tables, { waitMs }: SetRegionLoss): Refusal | null => {
  const { cluster } = tables
  const refusal = checkWait(waitMs, 'region')
  if (refusal) return refusal
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  if (regionLossMsOf(cluster) === waitMs) return null
  setCluster(tables, { ...cluster, regionLossMs: waitMs })
  return null
}

export const setStallTimeout = (tables: Tables, { waitMs }: SetStallTimeout): Refusal | null => {
  const { cluster } = tables
  if (!isStallTimeout(waitMs))
    return refuse('E_INVALID', `the stall timeout is 0 to ${STALL_TIMEOUT_MS_MAX} ms, not ${waitMs}`, {
      waitMs,
    })
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  if (stallTimeoutMsOf(cluster) === waitMs) return null
  setCluster(tables, { ...cluster, stallTimeoutMs: waitMs })
  return null
}

const checkWait = (waitMs: number | null, domain: 'zone' | 'region'): Refusal | null =>
  waitMs === null || (Number.isInteger(waitMs) && waitMs >= 0 && waitMs <= ZONE_LOSS_MS_MAX)
    ? null
    : refuse('E_INVALID', `${waitMs} is no time to wait for a ${domain}: up to ${ZONE_LOSS_MS_MAX} ms`, {
        waitMs,
      })

export const createToken = (tables: Tables, { token, atMs }: Create): Refusal | null => {
  if (tables.tokens.has(token.id))
    return refuse('E_CONFLICT', `a token ${token.id} exists already`, { token: token.id })
  if (token.uses !== null && (!Number.isInteger(token.uses) || token.uses < 1))
    return refuse('E_INVALID', 'a token has at least one use', { token: token.id, uses: token.uses })
  const { uses, ...rest } = token
  tables.tokens.set(token.id, { ...rest, usesLeft: uses, createdAtMs: atMs, revoked: false, endedAtMs: null })
  return null
}

export const revokeToken = (tables: Tables, { id, atMs }: Revoke): Refusal | null => {
  const token = tables.tokens.get(id)
  if (!token) return refuse('E_NOT_FOUND', `there is no token ${id}`, { token: id })
  if (token.revoked) return null
  tables.tokens.set(id, { ...token, revoked: true, endedAtMs: token.endedAtMs ?? atMs })
  return null
}
