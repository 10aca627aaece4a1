/** The columns of `kubectl get pods`, computed from the Pod object alone by the rules of Kubernetes' table printer. */
import { type Json, type JsonMap, mapOf } from '../../../../../api/manifests/json.ts'
import { ageOf } from '../../../core/columns.ts'
import type { Column } from '../../../core/kind.ts'
import type { KubernetesObject } from '../../../core/object.ts'

type Terminated = {
  readonly exitCode: number
  readonly reason?: string
  readonly signal?: number
  readonly finishedAt?: string
}
type Status = {
  readonly name: string
  readonly ready?: boolean
  readonly started?: boolean
  readonly restartCount?: number
  readonly state?: {
    readonly waiting?: { readonly reason?: string }
    readonly running?: object
    readonly terminated?: Terminated
  }
  readonly lastState?: { readonly terminated?: Terminated }
}
type Summary = {
  readonly ready: string
  readonly status: string
  readonly restarts: number
  readonly lastRestart: string
}

const listOf = <Item>(map: JsonMap, field: string): readonly Item[] =>
  (map[field] ?? []) as Json as readonly Item[]

const exitReason = ({ reason, signal, exitCode }: Terminated): string =>
  reason || (signal ? `Signal:${signal}` : `ExitCode:${exitCode}`)

const isTrue = (status: JsonMap, type: string): boolean =>
  listOf<{ type: string; status: string }>(status, 'conditions').some(
    condition => condition.type === type && condition.status === 'True',
  )

const restartsOf = (statuses: readonly Status[]): Pick<Summary, 'restarts' | 'lastRestart'> => ({
  restarts: statuses.reduce((sum, { restartCount = 0 }) => sum + restartCount, 0),
  lastRestart:
    statuses
      .map(({ lastState }) => lastState?.terminated?.finishedAt ?? '')
      .toSorted()
      .at(-1) ?? '',
})

/**
 * The `Init:…` status of the first init container that has not completed (or started, for a sidecar). Null if there is
 * none.
 */
const initReason = (inits: readonly Status[], isSidecar: (status: Status) => boolean): string | null => {
  for (const [at, status] of inits.entries()) {
    const { terminated, waiting } = status.state ?? {}
    if (terminated?.exitCode === 0 || (isSidecar(status) && status.started)) continue
    if (terminated) return `Init:${exitReason(terminated)}`
    const isWaiting = waiting?.reason && waiting.reason !== 'PodInitializing'
    return isWaiting ? `Init:${waiting.reason}` : `Init:${at}/${inits.length}`
  }
  return null
}

const summarize = (object: KubernetesObject): Summary => {
  const [spec, status] = [mapOf(object, 'spec'), mapOf(object, 'status')]
  const [statuses, inits] = [
    listOf<Status>(status, 'containerStatuses'),
    listOf<Status>(status, 'initContainerStatuses'),
  ]
  const sidecars = new Set(
    listOf<{ name: string; restartPolicy?: string }>(spec, 'initContainers')
      .filter(({ restartPolicy }) => restartPolicy === 'Always')
      .map(({ name }) => name),
  )
  const isSidecar = ({ name }: Status): boolean => sidecars.has(name)
  const phase = String(status.phase ?? 'Unknown')
  const initializing = initReason(inits, isSidecar)
  let reason = initializing ?? String(status.reason ?? phase)
  const isPastInit = initializing === null || isTrue(status, 'Initialized')
  const readySidecars = inits.filter(each => isSidecar(each) && each.started && each.ready).length
  const running = statuses.filter(({ ready, state }) => ready && state?.running)
  if (isPastInit) {
    const blocked = statuses.find(({ state }) => state?.waiting?.reason || state?.terminated)?.state
    if (blocked) reason = blocked.waiting?.reason ?? exitReason(blocked.terminated!)
    if (reason === 'Completed' && running.length > 0)
      reason = isTrue(status, 'Ready') ? 'Running' : 'NotReady'
  }
  if (object.metadata.deletionTimestamp !== undefined && phase !== 'Failed' && phase !== 'Succeeded')
    reason = 'Terminating'
  return {
    ready: `${readySidecars + (isPastInit ? running.length : 0)}/${listOf(spec, 'containers').length + sidecars.size}`,
    status: reason,
    ...restartsOf(isPastInit ? [...inits.filter(isSidecar), ...statuses] : inits),
  }
}

const orNone = (value: Json | undefined): string => (value ? String(value) : '<none>')

export const POD_COLUMNS: readonly Column[] = [
  { name: 'Ready', cell: object => summarize(object).ready },
  { name: 'Status', cell: object => summarize(object).status },
  {
    name: 'Restarts',
    cell(object, nowMs) {
      const { restarts, lastRestart } = summarize(object)
      return restarts === 0 || lastRestart === ''
        ? String(restarts)
        : `${restarts} (${ageOf(lastRestart, nowMs)} ago)`
    },
  },
  { name: 'IP', isWide: true, cell: object => orNone(mapOf(object, 'status').podIP) },
  { name: 'Node', isWide: true, cell: object => orNone(mapOf(object, 'spec').nodeName) },
  { name: 'Nominated Node', isWide: true, cell: object => orNone(mapOf(object, 'status').nominatedNodeName) },
  { name: 'Readiness Gates', isWide: true, cell: () => '<none>' },
]
