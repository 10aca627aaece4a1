/**
 * Translates between the document of a Marathon pod (several containers that share a network and volumes) and a
 * workload spec.
 */
import { isSame, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import {
  isMap,
  type Json,
  type JsonMap,
  listOf,
  mapOf,
  omitDefault,
  omitEmpty,
} from '../../../api/manifests/json.ts'
import { byFields, byValue, mergeRules } from '../../../api/manifests/merge.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { parseId } from '../apps/translation.ts'
import { appOfWorkload, workloadOfApp } from '../names.ts'
import { readConstraints, writeConstraints } from '../settings/constraints.ts'
import { networkWarnings } from '../settings/host-network.ts'
import { reviewPod } from '../settings/review.ts'
import { readUnreachable, readUpdate, writeUnreachable, writeUpdate } from '../settings/strategies.ts'
import { repairRefs, writeSecrets } from '../settings/volumes.ts'
import { readPodContainer, writePodContainer, writePodVolumes } from './containers.ts'
import { POD_FIELDS } from './fields.ts'

const SECOND = 1_000
const DEFAULTS = { backoff: 1, backoffMax: 300 } as const

const readPod = (document: Json, current: WorkloadSpec | null): WorkloadSpec => {
  const pod = new DocumentReader(document)
  const id = parseId(pod.text('id'))
  const scheduling = pod.map('scheduling')
  const backoff = scheduling.map('backoff')
  const unreachable = readUnreachable(scheduling)
  const graces = pod
    .maps('containers')
    .map(container => container.map('lifecycle').number('killGracePeriodSeconds', 0) * SECOND)
  const network = pod.maps('networks')[0]?.text('name', '')
  return {
    name: workloadOfApp(id),
    kind: current?.kind === 'global' ? 'global' : 'service',
    count: pod.map('scaling').number('instances', 1),
    pod: {
      labels: pod.textMap('labels'),
      containers: pod.maps('containers').map(container => readPodContainer(container, pod)),
      marathonId: id,
      ...(pod.flag('hostNetwork') ? { hostNamespaces: ['network' as const] } : {}),
      ...(Math.max(0, ...graces) > 0 ? { stopGraceMs: Math.max(...graces) } : {}),
    },
    place: {
      strategy: 'spread',
      spread: [],
      maxPerNode: null,
      ...readConstraints(
        scheduling
          .map('placement')
          .maps('constraints')
          .map(each => [
            each.text('fieldName'),
            each.text('operator'),
            ...(each.has('value') ? [each.text('value')] : []),
          ]),
      ),
    },
    restart: {
      policy: 'always',
      backoffMs: backoff.number('backoff', DEFAULTS.backoff) * SECOND,
      backoffMsMax: backoff.number('maxLaunchDelay', DEFAULTS.backoffMax) * SECOND,
      attemptsMax: null,
    },
    update: readUpdate(scheduling, 'upgrade'),
    ...(unreachable === undefined ? {} : { unreachable }),
    ...(network ? { networks: [{ name: network, aliases: [] }] } : {}),
  }
}

const writePod = (spec: WorkloadSpec): Json => {
  const { count, pod, place, restart, update, unreachable, kind, networks = [] } = spec
  const seconds = (ms: number, fallback: number) => omitDefault(ms / SECOND, fallback)
  const [network] = networks
  const containers = pod.containers.map(writePodContainer)
  const [first, ...others] = containers
  const grace: JsonMap =
    pod.stopGraceMs === undefined ? {} : { lifecycle: { killGracePeriodSeconds: pod.stopGraceMs / SECOND } }
  return {
    id: appOfWorkload({ spec }),
    ...omitEmpty<Json>({
      labels: pod.labels,
      containers: first === undefined ? [] : [{ ...first, ...grace }, ...others],
      volumes: writePodVolumes(pod.containers),
      secrets: Object.assign({}, ...pod.containers.map(writeSecrets)) as JsonMap,
      networks: network === undefined ? null : [{ name: network.name }],
      hostNetwork: pod.hostNamespaces?.includes('network') || null,
      scaling: omitEmpty<Json>({ instances: kind === 'global' ? null : omitDefault(count, 1) }),
      scheduling: omitEmpty<Json>({
        placement: omitEmpty<Json>({
          constraints: writeConstraints(place).map(constraint => {
            const [fieldName, operator, value] = constraint as readonly string[]
            return omitEmpty<Json>({
              fieldName: fieldName!,
              operator: operator!,
              value: value ?? null,
            }) as JsonMap
          }),
        }),
        backoff: omitEmpty<Json>({
          backoff: seconds(restart.backoffMs, DEFAULTS.backoff),
          maxLaunchDelay: seconds(restart.backoffMsMax, DEFAULTS.backoffMax),
        }),
        upgrade: writeUpdate(update, count),
        unreachableStrategy: writeUnreachable(unreachable),
      }),
    }),
  }
}

/**
 * Repairs a merged document. Pod-level variables and the pod-level user apply to all containers, so they are moved into
 * each container once another client has changed them for one. `written` is the document generated from the spec, which
 * has them all at container level.
 */
const unshareSettings = (merged: Json, written: Json): Json => {
  if (!isMap(merged) || !isMap(written)) return merged
  const { environment = {}, user = null, ...rest } = merged
  const shared = Object.entries(mapOf(environment))
  const current = new Map(listOf(written.containers).map(each => [mapOf(each).name, mapOf(each)]))
  const isShared = [...current.values()].every(
    each =>
      shared.every(([name, value]) => isSame(mapOf(each.environment)[name], value) || isMap(value)) &&
      (user === null || each.user !== undefined),
  )
  if (isShared) return merged
  const containers = listOf(merged.containers).map(each => {
    const container = mapOf(each)
    const now = current.get(container.name) ?? {}
    const own = Object.fromEntries(
      shared.flatMap(([name]) => {
        const value = mapOf(now.environment)[name]
        return value === undefined ? [] : [[name, value]]
      }),
    )
    return {
      ...container,
      environment: { ...own, ...mapOf(container.environment) },
      ...(now.user === undefined ? {} : { user: now.user }),
    }
  })
  return { ...rest, containers }
}

export const PODS: Translation = {
  name: 'marathon-pod',
  fields: POD_FIELDS,
  rules: mergeRules({
    'containers[].artifacts': byFields('uri'),
    'scheduling.placement.constraints': byValue,
  }),
  read: readPod,
  write: writePod,
  warningsOf: document => [
    ...reviewPod(document).warnings,
    ...networkWarnings(
      document as JsonMap,
      readPod(document, null),
      'create the pod with the mode host in networks',
    ),
  ],
  repair: (merged, written) => repairRefs(unshareSettings(merged, written), written),
}
