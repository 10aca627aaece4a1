/** Semantic validation of a workload's spec. The same checks run in the API and in `apply`. */

import type { PodTemplate } from '../model/pod.ts'
import type { WorkloadSpec } from '../model/workload.ts'
import { inNamespace, isWorkloadName, namespaceOf } from '../names/namespace.ts'
import { isSame } from '../primitives/canonical.ts'
import { resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { volumeNameOf } from '../rules/workloads/volumes.ts'
import { checkChange } from './change.ts'
import { checkReference } from './formats.ts'
import { checkLabels, checkName } from './names.ts'
import { COUNT_MAX, checkPlace } from './place.ts'
import { checkTemplate } from './pod.ts'
import { checkNetworks } from './pod-settings.ts'
import { checkNumber, type Problem, type Report, Seen } from './report.ts'
import { checkServing } from './service.ts'
import { checkSites } from './sites.ts'
import { checkVolumePolicies } from './volume-policy.ts'

const PROBLEMS_MAX = 50
const DEPENDENCIES_MAX = 100

/**
 * Whether two pod templates are equal, so that a change between them replaces no pods. It ignores `mayReachNode`, which
 * only records the author's permission.
 */
export const sameTemplate = (a: PodTemplate, b: PodTemplate): boolean =>
  isSame(a, b) || (a.mayReachNode !== b.mayReachNode && isSame(withoutGrant(a), withoutGrant(b)))

const withoutGrant = ({ mayReachNode: _, ...template }: PodTemplate): PodTemplate => template

/** Returns the validation errors, at most PROBLEMS_MAX. An empty list means that the spec may enter the log. */
export const validateSpec = (spec: WorkloadSpec): readonly Problem[] => {
  const problems: Problem[] = []
  const report: Report = (path, message) => {
    if (problems.length < PROBLEMS_MAX) problems.push({ path, message })
  }
  checkName(report, spec.name)
  checkLabels(report, 'labels', spec.labels ?? {})
  checkNumber(report, 'count', spec.count, 0, COUNT_MAX)
  checkTemplate(report, spec.pod)
  checkPlace(report, spec.place)
  checkStandby(report, spec)
  checkNumber(report, 'restart.backoffMs', spec.restart.backoffMs, 0, 86_400_000)
  checkNumber(report, 'restart.backoffMsMax', spec.restart.backoffMsMax, 0, 86_400_000)
  if (spec.restart.backoffMsMax < spec.restart.backoffMs)
    report('restart.backoffMsMax', 'the longest back-off is not shorter than the first')
  if (spec.restart.attemptsMax !== null)
    checkNumber(report, 'restart.attemptsMax', spec.restart.attemptsMax, 0, 1_000_000)
  checkNumber(report, 'update.parallelism', spec.update.parallelism, 1, COUNT_MAX)
  if (spec.update.minReadyMs !== undefined)
    checkNumber(report, 'update.minReadyMs', spec.update.minReadyMs, 0, 86_400_000)
  checkDependencies(report, spec, 'dependsOn')
  checkDependencies(report, spec, 'dependsOnOptional')
  checkDependencies(report, spec, 'stopsWith')
  checkVolumeNames(report, spec)
  checkVolumePolicies(report, spec)
  checkAllowed(report, spec)
  checkServing(report, spec)
  checkSites(report, spec)
  checkChange(report, spec)
  checkNetworks(report, 'networks', { ...spec.pod, networks: spec.networks ?? [] })
  checkReuse(report, spec)
  return problems
}

/**
 * Validates `keepContainers`. Two pods can never use the same containers at once, so an update must stop the old pod
 * first.
 */
const checkReuse = (report: Report, { kind, pod, update }: WorkloadSpec): void => {
  if (!pod.keepContainers) return
  const path = 'pod.keepContainers'
  if (kind !== 'service') report(path, `is only for services, not for a ${kind} workload`)
  if (update.order === 'start-first' || update.surge || update.blueGreen)
    report(path, 'cannot be combined with start-first, surge or blueGreen: the old pod stops first')
}

const checkStandby = (report: Report, { kind, pod, place }: WorkloadSpec): void => {
  const { standbyPercent, regions = [] } = place
  if (standbyPercent === undefined) return
  const path = 'place.standbyPercent'
  checkNumber(report, path, standbyPercent, 1, 100)
  if (kind !== 'service') report(path, `is only for services, not for a ${kind} workload`)
  if (regions.length < 2) report(path, 'needs a second region in place.regions for the standby capacity')
  const { cpuMillis, memoryBytes } = resourceRequestsOf(pod)
  if (cpuMillis === 0 && memoryBytes === 0)
    report(
      path,
      'needs pods that reserve cpu or memory in resources: otherwise there is nothing to keep free',
    )
}

/** The name of a per-slot volume includes the workload's name, so the combined name must also be valid. */
const checkVolumeNames = (report: Report, { name, pod }: WorkloadSpec): void => {
  for (const [c, { mounts = [] }] of pod.containers.entries())
    for (const [m, { source }] of mounts.entries())
      if ('volume' in source && source.perSlot && !isWorkloadName(volumeNameOf(name, COUNT_MAX, source)))
        report(
          `pod.containers[${c}].mounts[${m}].source.volume`,
          `"${source.volume}" is too long: with the name of the workload it must have at most 253 characters`,
        )
}

const checkAllowed = (report: Report, { allowFrom = [] }: WorkloadSpec): void => {
  if (allowFrom.length > DEPENDENCIES_MAX)
    report('allowFrom', `a workload names at most ${DEPENDENCIES_MAX} others`)
  for (const [number, name] of allowFrom.entries())
    if (!isWorkloadName(name)) report(`allowFrom[${number}]`, `"${name}" is not a valid name of a workload`)
}

const checkDependencies = (
  report: Report,
  spec: WorkloadSpec,
  field: 'dependsOn' | 'dependsOnOptional' | 'stopsWith',
): void => {
  const { name, [field]: others } = spec
  if (others === undefined) return
  if (others.length > DEPENDENCIES_MAX)
    report(field, `a workload depends on at most ${DEPENDENCIES_MAX} others`)
  const seen = new Seen()
  for (const [number, other] of others.entries()) {
    const path = `${field}[${number}]`
    checkReference(report, path, other)
    if (inNamespace(namespaceOf(name), other) === name) report(path, 'a workload cannot depend on itself')
    if (!seen.add(other)) report(path, `${other} is named twice`)
  }
}
