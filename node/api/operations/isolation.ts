/**
 * Pod security admission: a pod that could access its node requires a permission in addition to the role. Every path
 * that applies a workload checks this.
 */
import {
  hasHostCommands,
  isLoopback,
  isSame,
  type PodTemplate,
  protocolLevel,
  type State,
  sameTemplate,
  volumesOfOthers,
  type Workload,
  type WorkloadSpec,
  weakenedBy,
} from '../../../scheduler/index.ts'
import { checkCaller, hasGrant } from '../requests/access.ts'
import { type Call, CLUSTER_OPERATOR, HOST_ACCESS } from './operation.ts'
import { checkCertificates, checkClusterConfig, clusterConfigsOf } from './tenancy/cluster-configs.ts'
import { checkMesosMounts } from './tenancy/mesos-volumes.ts'
import { checkNeighbours } from './tenancy/neighbours.ts'
import { checkPrivileges } from './tenancy/privileges.ts'

/** The maximum number of reasons that an error lists. */
const REASONS_MAX = 3

/**
 * Whether the template and parameters are unchanged. Parameters become environment variables, so they are as sensitive
 * as the template.
 */
const isUnchanged = (row: Workload | null, { pod, parameters = {} }: WorkloadSpec): boolean =>
  row !== null && sameTemplate(row.spec.pod, pod) && isSame(row.spec.parameters ?? {}, parameters)

/**
 * `row` is the stored workload. A caller that may scale it may also apply it with an unchanged template. Throws
 * E_FORBIDDEN.
 */
export const checkIsolation = ({ caller }: Call, row: Workload | null, spec: WorkloadSpec): void => {
  const { name, pod } = spec
  checkCertificates(caller, name, spec.sites, row?.spec.sites)
  checkMesosMounts(caller, spec)
  const url = spec.autoscale?.query?.url
  if (
    url !== undefined &&
    url !== row?.spec.autoscale?.query?.url &&
    isLoopback(URL.parse(url)?.hostname ?? '')
  )
    checkCaller(caller, `query ${url}, which is on the node's loopback`, HOST_ACCESS)
  const reasons = weakenedBy(pod)
  const [volume] = volumesOfOthers(pod)
  const [config] = clusterConfigsOf(name, pod)
  if (reasons.length === 0 && volume === undefined && config === undefined) return
  if (isUnchanged(row, spec)) return
  if (config !== undefined) checkClusterConfig(caller, 'give pods', config)
  if (volume !== undefined) checkCaller(caller, `mount the volume ${volume}`, CLUSTER_OPERATOR)
  if (reasons.length === 0) return
  const more = reasons.length > REASONS_MAX ? ` and ${reasons.length - REASONS_MAX} more` : ''
  const what = `${reasons.slice(0, REASONS_MAX).join(', ')}${more}`
  checkCaller(caller, `run pods that can reach their node (${what})`, HOST_ACCESS)
}

/**
 * Checks a rollback to the earlier spec `target`, which would run with the privileges of its original author. Throws
 * E_FORBIDDEN.
 */
export const checkRollback = (call: Call, state: State, row: Workload | null, target: WorkloadSpec): void => {
  const { name, pod } = target
  checkIsolation(call, row, target)
  checkNeighbours(call.caller, state, row, target)
  if (!isUnchanged(row, target) || pod.mayReachNode !== row?.spec.pod.mayReachNode)
    checkPrivileges(call.caller, { action: `roll back to a version of ${name}`, workload: name, pod })
}

type Change = {
  /** The stored workload, or null if it is new. */
  readonly row: Workload | null
  readonly spec: WorkloadSpec
  /**
   * True if the caller has sent the commands itself. Otherwise it may not even know them, as when it scales another
   * user's workload.
   */
  readonly hasCommands: boolean
}

/**
 * Sets `mayReachNode`, which lets host commands run on nodes that also run containers, and lets downloads reach the
 * node's loopback. Any operator may write such a spec, but without the permission the commands run only on nodes
 * without an engine, and such downloads fail.
 */
export const withNodeAccess = (
  { caller }: Call,
  state: State,
  { row, spec, hasCommands }: Change,
): WorkloadSpec => {
  const { mayReachNode = false, ...pod } = spec.pod
  const isAsBefore = isUnchanged(row, spec)
  const hadAccess = row?.spec.pod.mayReachNode === true
  const urls = downloadUrlsOf(pod)
  // An admin who only changes the image or restarts the pods does not vouch for a tenant's downloads.
  const isAuthor = hasHostCommands(pod)
    ? hasCommands || !isAsBefore
    : hasCommands || hadAccess || row === null || !isSame(urls, downloadUrlsOf(row.spec.pod))
  const mayReach =
    (hasHostCommands(pod) || urls.length > 0) &&
    protocolLevel(state) >= 4 &&
    ((isAsBefore && hadAccess) || (hasGrant(caller, HOST_ACCESS.grant) && isAuthor))
  if (mayReach === mayReachNode) return spec
  return { ...spec, pod: mayReach ? { ...pod, mayReachNode: true } : pod }
}

const downloadUrlsOf = ({ containers }: PodTemplate): readonly string[] =>
  containers.flatMap(({ downloads = [] }) => downloads.map(({ url }) => url))
