/**
 * Prevents privilege escalation through privileged pods, meaning pods that the caller could not have created.
 * Controlling such a pod's input controls the pod. So changing a config that it reads, opening a session in it, and
 * rolling back to it all require the same permissions as creating it.
 */
import {
  bareName,
  type ConfigKind,
  hasHostCommands,
  namespaceOf,
  type Pod,
  type PodTemplate,
  revisionOf,
  type State,
  volumesOfOthers,
  type Workload,
  weakenedBy,
  withKind,
} from '../../../../scheduler/index.ts'
import { checkCaller } from '../../requests/access.ts'
import type { Caller } from '../../requests/request.ts'
import { CLUSTER_OPERATOR, HOST_ACCESS } from '../operation.ts'
import { clusterConfigsOf } from './cluster-configs.ts'
import { configReferencesOf } from './config-references.ts'

type Subject = {
  /** Completes the error message "the role R may not …", and ends with the workload's name. */
  readonly action: string
  readonly workload: string
  readonly pod: PodTemplate
}

/** Throws E_FORBIDDEN unless the caller has the permissions that creating the template requires. */
export const checkPrivileges = (caller: Caller, { action, workload, pod }: Subject): void => {
  const [foreign] = [...volumesOfOthers(pod), ...clusterConfigsOf(workload, pod)]
  if (foreign !== undefined) checkCaller(caller, `${action}, whose pods read ${foreign}`, CLUSTER_OPERATOR)
  const [reason] = pod.mayReachNode && hasHostCommands(pod) ? ['a command of the host'] : weakenedBy(pod)
  if (reason !== undefined)
    checkCaller(caller, `${action}, whose pods can reach their node (${reason})`, HOST_ACCESS)
}

/**
 * Includes earlier templates, because their pods may still restart and a failed update rolls back automatically,
 * without a caller to check.
 */
export const templatesOf = ({
  spec,
  past,
  versions = [],
}: Workload): readonly (readonly [PodTemplate, string])[] => [
  [spec.pod, spec.name],
  ...past.map(({ pod, generation }) => [pod, `version ${generation} of ${spec.name}`] as const),
  ...versions.map(({ spec: { pod }, generation }) => [pod, `version ${generation} of ${spec.name}`] as const),
]

/**
 * Checks the workloads that read a config, before it is created, changed or removed. `name` is the name of its row.
 * Throws E_FORBIDDEN.
 */
export const checkConsumers = (
  caller: Caller,
  { workloads }: State,
  name: string,
  kind: ConfigKind,
): void => {
  if (caller.role === 'admin') return
  const [namespace, bare] = [namespaceOf(name), bareName(name)]
  const isConsumer = (pod: PodTemplate): boolean =>
    configReferencesOf(pod).some(
      ({ config, kind: expected = kind }) =>
        expected === kind && (config === bare || withKind(config, kind) === bare),
    )
  for (const row of workloads.values()) {
    const workload = row.spec.name
    if (namespaceOf(workload) !== namespace) continue
    for (const [pod, title] of templatesOf(row))
      if (isConsumer(pod))
        checkPrivileges(caller, { action: `change the ${kind} ${name} of ${title}`, workload, pod })
  }
}

/**
 * Checks a session that runs code in a pod or reads from it. Cluster-wide callers need only the session's own
 * permission. Throws E_FORBIDDEN.
 */
export const checkSession = (caller: Caller, { workloads }: State, { workload, generation }: Pod): void => {
  if (caller.namespace === null) return
  const action = `open a session in ${workload}`
  const pod = revisionOf(workloads.get(workload), generation)?.pod
  // The pod of a removed workload may have been privileged.
  if (pod === undefined) checkCaller(caller, `${action}, which is removed`, CLUSTER_OPERATOR)
  else checkPrivileges(caller, { action, workload, pod })
}
