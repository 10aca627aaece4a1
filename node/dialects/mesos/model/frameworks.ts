/**
 * Frameworks in the replicated state. A framework's object owns everything that the framework runs, so removing the
 * object cascades to its tasks.
 */
import { DEFAULT_NAMESPACE, defineKind, isNamespace, type State } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

export const FRAMEWORK_KIND = defineKind<JsonMap>('framework', 'mesos')
const YEARS_MAX_MS = 100 * 366 * 86_400_000
const STREAM_LABEL = 'stream'

/** The error event for a removed framework. Clients do not reconnect after it. */
export const REMOVED: JsonMap = { error: { message: 'Framework has been removed' } }

export const frameworkName = (id: string): string => `${id}/framework`
export const frameworkKey = (id: string): string => FRAMEWORK_KIND.key(frameworkName(id))

export const rolesOf = ({ roles, role }: JsonMap): readonly string[] => {
  const several = Array.isArray(roles) ? roles.map(String) : []
  return several.length > 0 ? several : [typeof role === 'string' && role !== '' ? role : '*']
}

export const hasCapability = ({ capabilities }: JsonMap, type: string): boolean =>
  Array.isArray(capabilities) && capabilities.some(each => mapOf(each).type === type)

export const findFramework = (state: State, id: string): JsonMap | null =>
  FRAMEWORK_KIND.read(state, frameworkName(id)) ?? null

/**
 * Returns the `Mesos-Stream-Id` of the framework's last subscription, or undefined if an older Tutti version wrote the
 * object.
 */
export const lastStreamOf = ({ objects }: State, id: string): string | undefined =>
  objects.get(frameworkKey(id))?.spec.labels?.[STREAM_LABEL]

/** Validates a framework id, which is also the namespace of the framework's tasks. Throws E_INVALID. */
export const checkId = (id: string): string => {
  if (isNamespace(id) && id !== DEFAULT_NAMESPACE) return id
  throw invalid({
    message: `the framework id ${JSON.stringify(id.slice(0, 100))} is not from this cluster`,
    try: 'subscribe without an id, and keep the one that comes back',
  })
}

/** Builds the input for `store(FRAMEWORK_KIND).put`. */
export const rowOf = (id: string, info: JsonMap, streamId?: string) => ({
  name: frameworkName(id),
  labels: streamId === undefined ? {} : { [STREAM_LABEL]: streamId },
  document: info,
  role: rolesOf(info)[0]!,
  ...(rolesOf(info).length > 1 ? { roles: rolesOf(info) } : {}),
  failoverMs: Math.min(YEARS_MAX_MS, Math.max(0, Math.round(Number(info.failover_timeout ?? 0) * 1_000))),
})
