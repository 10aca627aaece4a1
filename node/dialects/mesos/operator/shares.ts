/** Role weights and quotas, stored as the fair-sharing settings of Tutti's tenants. */
import {
  type Resources,
  SHARE_KIND,
  type ShareSettings,
  type State,
  tenantOfObject,
} from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { transaction } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { roleOfTenant } from '../views/agents.ts'
import { amountsOf, listOf, scalarsOf } from '../views/resources.ts'
import type { Action } from './handlers.ts'

type RoleSettings = { readonly role: string; readonly settings: ShareSettings }

export const settingsOf = (state: State): readonly RoleSettings[] =>
  SHARE_KIND.list(state).flatMap(({ spec }) =>
    spec.share ? [{ role: roleOfTenant(tenantOfObject(spec.name)), settings: spec.share }] : [],
  )

export const weightsOf = (state: State): readonly JsonMap[] =>
  settingsOf(state).flatMap(({ role, settings: { weight } }) =>
    weight === undefined ? [] : [{ role, weight }],
  )

const scalarMap = (amounts: Partial<Resources> = {}): JsonMap =>
  Object.fromEntries(Object.entries(scalarsOf(amounts)).map(([name, value]) => [name, { value }]))

export const quotasOf = (state: State): JsonMap => {
  const found = settingsOf(state).filter(({ settings: { guarantee, limit } }) => guarantee ?? limit)
  return {
    infos: found.map(({ role, settings: { guarantee } }) => ({
      role,
      guarantee: listOf({ cpuMillis: 0, memoryBytes: 0, ...guarantee }),
    })),
    configs: found.map(({ role, settings: { guarantee, limit } }) => ({
      role,
      guarantees: scalarMap(guarantee),
      limits: scalarMap(limit),
    })),
  }
}

/**
 * Sums pairs of a resource name and a scalar, such as `['cpus', { value: 4 }]`. Throws E_INVALID for negative amounts,
 * and for resources other than cpus and mem.
 */
const amountsIn = (role: string, scalars: readonly (readonly [string, unknown])[]): Partial<Resources> => {
  const sums: Record<string, number> = {}
  for (const [name, scalar] of scalars) {
    const value = Number(mapOf(scalar).value ?? 0)
    if (!['cpus', 'mem'].includes(name) && value !== 0)
      throw invalid({
        message: `the quota of ${role} has ${name}`,
        why: 'quotas support only cpus and mem',
        try: `the quota without ${name}`,
      })
    if (value < 0) throw invalid(`the quota of ${role} has ${value} ${name}, which is negative`)
    if (['cpus', 'mem'].includes(name)) sums[name] = (sums[name] ?? 0) + value
  }
  return amountsOf(sums)
}

type Quota = {
  readonly role: string
  readonly guarantee: Partial<Resources>
  readonly limit: Partial<Resources>
}

const checkQuota = ({ role, guarantee, limit }: Quota): void => {
  for (const key of ['cpuMillis', 'memoryBytes'] as const)
    if ((guarantee[key] ?? 0) > (limit[key] ?? Number.POSITIVE_INFINITY))
      throw invalid({
        message: `the quota of ${role} guarantees more than its limit allows`,
        try: 'a guarantee that is not above the limit',
      })
}

export const shareActions = (deps: DialectDeps): Readonly<Record<string, Action>> => {
  const { gateway, operations } = deps

  /** Writes all quotas atomically. Only the last write checks the guarantees, so that the check covers all of them. */
  const putQuotas = (request: ApiRequest, quotas: readonly Quota[], isForced: boolean) =>
    transaction(deps, request, async () => {
      for (const quota of quotas) checkQuota(quota)
      for (const [at, { role, guarantee, limit }] of quotas.entries())
        await operations.shares.put.run(request, {
          tenant: role,
          guarantee,
          limit,
          isForced: isForced || at < quotas.length - 1,
        })
    })

  const hasQuota = (role: string): boolean =>
    settingsOf(gateway.state()).some(
      ({ role: other, settings: { guarantee, limit } }) =>
        other === role && (guarantee ?? limit) !== undefined,
    )

  return {
    UPDATE_WEIGHTS: (request, call) =>
      transaction(deps, request, async () => {
        for (const { role, weight } of mapsOf(call.weight_infos)) {
          if (!(Number(weight) > 0))
            throw invalid(`the weight of ${role} must be more than 0, and is ${weight}`)
          await operations.shares.put.run(request, { tenant: String(role ?? '*'), weight: Number(weight) })
        }
      }),
    UPDATE_QUOTA: (request, call) => {
      const quotas = mapsOf(call.quota_configs).map(({ role: name, guarantees, limits }): Quota => {
        const role = String(name)
        return {
          role,
          guarantee: amountsIn(role, Object.entries(mapOf(guarantees))),
          limit: amountsIn(role, Object.entries(mapOf(limits))),
        }
      })
      return putQuotas(request, quotas, call.force === true)
    },
    /** SET_QUOTA predates quota limits, so the guarantee also serves as the limit. */
    SET_QUOTA(request, call) {
      const { role: name, guarantee, force } = mapOf(call.quota_request)
      const role = String(name ?? '')
      if (hasQuota(role))
        throw invalid({
          message: `the role ${role} has a quota already`,
          try: 'UPDATE_QUOTA, which replaces it',
        })
      const amounts = amountsIn(
        role,
        mapsOf(guarantee).map(resource => [String(resource.name), resource.scalar] as const),
      )
      return putQuotas(request, [{ role, guarantee: amounts, limit: amounts }], force === true)
    },
    REMOVE_QUOTA(request, call) {
      const role = String(call.role)
      if (!hasQuota(role)) throw invalid({ message: `the role ${role} has no quota`, try: 'GET_QUOTA' })
      return putQuotas(request, [{ role, guarantee: {}, limit: {} }], true)
    },
  }
}
