/** Frameworks in the replicated state. All that a framework runs has its row as owner, and goes with it. */
import {
  type ClusterObject,
  DEFAULT_NAMESPACE,
  isNamespace,
  type State,
} from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

export const FRAMEWORK_KIND = 'framework'
const DIALECT = 'mesos'
const YEARS_MAX_MS = 100 * 366 * 86_400_000
const STREAM_LABEL = 'stream'

/** After this event, clients do not connect again. */
export const REMOVED: JsonMap = { error: { message: 'Framework has been removed' } }

export const frameworkName = (id: string): string => `${id}/${FRAMEWORK_KIND}`
export const frameworkKey = (id: string): string => `${FRAMEWORK_KIND}/${frameworkName(id)}`

export const rolesOf = ({ roles, role }: JsonMap): readonly string[] => {
  const several = Array.isArray(roles) ? roles.map(String) : []
  return several.length > 0 ? several : [typeof role === 'string' && role !== '' ? role : '*']
}

export const hasCapability = ({ capabilities }: JsonMap, type: string): boolean =>
  Array.isArray(capabilities) && capabilities.some(each => mapOf(each).type === type)

export const infoOf = (row: ClusterObject | undefined): JsonMap | null => {
  const text = row?.manifests?.[DIALECT]
  return text === undefined ? null : (JSON.parse(text) as JsonMap)
}

export const findFramework = ({ objects }: State, id: string): JsonMap | null =>
  infoOf(objects.get(frameworkKey(id)))

/** The `Mesos-Stream-Id` of its last subscription. Undefined: an older version has written the row. */
export const lastStreamOf = ({ objects }: State, id: string): string | undefined =>
  objects.get(frameworkKey(id))?.spec.labels?.[STREAM_LABEL]

/** The id is also the namespace of its tasks. Throws E_INVALID. */
export const checkId = (id: string): string => {
  if (isNamespace(id) && id !== DEFAULT_NAMESPACE) return id
  throw invalid({
    message: `the framework id ${JSON.stringify(id.slice(0, 100))} is not from this cluster`,
    try: 'subscribe without an id, and keep the one that comes back',
  })
}

/** For `operations.objects.put`. */
export const rowOf = (id: string, info: JsonMap, streamId?: string) => ({
  kind: FRAMEWORK_KIND,
  name: frameworkName(id),
  labels: streamId === undefined ? {} : { [STREAM_LABEL]: streamId },
  lock: null,
  manifest: { dialect: DIALECT, text: JSON.stringify(info) },
  role: rolesOf(info)[0]!,
  ...(rolesOf(info).length > 1 ? { roles: rolesOf(info) } : {}),
  failoverMs: Math.min(YEARS_MAX_MS, Math.max(0, Math.round(Number(info.failover_timeout ?? 0) * 1_000))),
})
