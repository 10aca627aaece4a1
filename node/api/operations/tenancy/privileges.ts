/**
 * Privileged pods: those that the caller could not have written. Whoever controls their input controls them, so a change of a config that they
 * read, a session in them, and a rollback to them take the same permissions as writing them.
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
import { CLUSTER_OPERATOR, OPERATOR } from '../operation.ts'
import { clusterConfigsOf } from './cluster-configs.ts'
import { configReferencesOf } from './config-references.ts'

type Subject = {
  /** Completes "may not …", and ends with the workload. */
  readonly action: string
  readonly workload: string
  readonly pod: PodTemplate
}

/** Throws E_FORBIDDEN unless the caller has the permissions that the template took. */
export const checkPrivileges = (caller: Caller, { action, workload, pod }: Subject): void => {
  const [foreign] = [...volumesOfOthers(pod), ...clusterConfigsOf(workload, pod)]
  if (foreign !== undefined) checkCaller(caller, `${action}, whose pods read ${foreign}`, CLUSTER_OPERATOR)
  const [reason] = pod.mayReachNode && hasHostCommands(pod) ? ['a command of the host'] : weakenedBy(pod)
  if (reason !== undefined)
    checkCaller(caller, `${action}, whose pods can reach their node (${reason})`, {
      ...OPERATOR,
      grant: 'host-mounts',
    })
}

/** Pods of past generations may still restart, and a failed update returns to an earlier version without a caller. */
const templatesOf = ({
  spec,
  past,
  versions = [],
}: Workload): readonly (readonly [PodTemplate, string])[] => [
  [spec.pod, spec.name],
  ...past.map(({ pod, generation }) => [pod, `version ${generation} of ${spec.name}`] as const),
  ...versions.map(({ spec: { pod }, generation }) => [pod, `version ${generation} of ${spec.name}`] as const),
]

/** Before a config is created, changed or removed. `name`: of its row. Throws E_FORBIDDEN. */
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
      ({ config, kind: wanted = kind }) =>
        wanted === kind && (config === bare || withKind(config, kind) === bare),
    )
  for (const row of workloads.values()) {
    const workload = row.spec.name
    if (namespaceOf(workload) !== namespace) continue
    for (const [pod, title] of templatesOf(row))
      if (isConsumer(pod))
        checkPrivileges(caller, { action: `change the ${kind} ${name} of ${title}`, workload, pod })
  }
}

/** Before a session that runs code in a pod or reads from it. Callers of the whole cluster need only the session's permission. Throws E_FORBIDDEN. */
export const checkSession = (caller: Caller, { workloads }: State, { workload, generation }: Pod): void => {
  if (caller.namespace === null) return
  const action = `open a session in ${workload}`
  const pod = revisionOf(workloads.get(workload), generation)?.pod
  // The pod of a removed workload may have been privileged.
  if (pod === undefined) checkCaller(caller, `${action}, which is removed`, CLUSTER_OPERATOR)
  else checkPrivileges(caller, { action, workload, pod })
}
