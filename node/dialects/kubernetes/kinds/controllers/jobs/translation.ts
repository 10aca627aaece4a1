/** Translates between a Job and a Tutti workload of kind `batch`, which completes when enough pods succeed. Pure. */
import type { PodTemplate, RestartPolicy, WorkloadSpec } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import type { Field } from '../../../../../api/manifests/fields.ts'
import {
  type Json,
  type JsonMap,
  mapOf,
  omitDefault,
  omitEmpty,
  omitUndefined,
} from '../../../../../api/manifests/json.ts'
import { readTemplate, writeTemplate } from '../../pod-spec/template.ts'
import { type ControllerSpec, controllerTranslation } from '../translation.ts'

/** The backoff of Kubernetes' Job controller between retries. */
const BACKOFF = { backoffMs: 10_000, backoffMsMax: 360_000 } as const
const RETRIES = 6
const UNLIMITED = 2_147_483_647
const INDEX = 'JOB_COMPLETION_INDEX'

export const JOB_FIELDS: Readonly<Record<string, Field>> = {
  completions: 'count',
  parallelism: 'parallelism',
  activeDeadlineSeconds: 'activeDeadlineMs',
  ttlSecondsAfterFinished: 'ttlAfterEndMs',
  backoffLimit: 'restart.attemptsMax',
  // Applied by stopping the workload (kind.ts).
  suspend: 'stored',
  completionMode: ['pod.containers[].envFrom', 'pod.hostname'],
  // `backoffLimit` alone determines whether a failed pod is retried.
  'template.spec.restartPolicy': 'stored',
  selector: 'stored',
  manualSelector: 'stored',
  podReplacementPolicy: 'stored',
  backoffLimitPerIndex: { warned: 'backoffLimit applies to each index' },
  maxFailedIndexes: { warned: 'the other indexes continue when one has failed' },
  podFailurePolicy: { warned: 'each failure counts' },
  successPolicy: { warned: 'the Job completes when all its pods have succeeded' },
  managedBy: { refused: 'Tutti runs all Jobs itself', unless: 'kubernetes.io/job-controller' },
}

/** Indexed completion mode: exposes the pod's index in its hostname and environment. `name` is the Job's name. */
const withIndex = (pod: PodTemplate, name: string): PodTemplate => ({
  ...pod,
  hostname: `${name}-$(INDEX)`,
  containers: pod.containers.map(container => ({
    ...container,
    envFrom: [
      ...(container.envFrom ?? []).filter(source => source.name !== INDEX),
      { name: INDEX, podInfo: 'pod.index' },
    ],
  })),
})

export const readJob = (spec: DocumentReader, current: WorkloadSpec | null, name: string): ControllerSpec => {
  const parallelism = spec.number('parallelism', 1)
  const { pod, ...template } = readTemplate(spec.map('template'), current)
  return {
    kind: 'batch',
    count: spec.number('completions', parallelism),
    ...template,
    pod: spec.text('completionMode', '') === 'Indexed' ? withIndex(pod, name) : pod,
    restart: readRetries(spec.number('backoffLimit', RETRIES), current),
    update: { parallelism: 1, order: 'stop-first' },
    // Without `completions`, all pods of the Job run at once.
    ...(spec.has('completions') ? { parallelism: Math.max(1, parallelism) } : {}),
    ...omitUndefined({
      activeDeadlineMs: spec.ms('activeDeadlineSeconds'),
      ttlAfterEndMs: spec.ms('ttlSecondsAfterFinished'),
    }),
  }
}

/** A failed pod is retried up to `backoffLimit` times, regardless of its `restartPolicy`. */
const readRetries = (limit: number, current: WorkloadSpec | null): RestartPolicy => ({
  policy: limit === 0 ? 'never' : 'on-failure',
  ...BACKOFF,
  attemptsMax: limit === 0 ? (current?.restart.attemptsMax ?? RETRIES) : limit === UNLIMITED ? null : limit,
})

const writeRetries = ({ policy, attemptsMax }: RestartPolicy): number =>
  policy === 'never' ? 0 : (attemptsMax ?? UNLIMITED)

const isIndexed = ({ pod }: WorkloadSpec): boolean =>
  pod.containers.some(({ envFrom = [] }) => envFrom.some(({ name }) => name === INDEX))

const withoutIndex = (spec: WorkloadSpec): WorkloadSpec => {
  const { hostname: _, ...pod } = spec.pod
  const containers = pod.containers.map(({ envFrom = [], ...container }) => {
    const others = envFrom.filter(({ name }) => name !== INDEX)
    return others.length > 0 ? { ...container, envFrom: others } : container
  })
  return { ...spec, pod: { ...pod, containers } }
}

const withoutPolicy = (template: JsonMap): JsonMap => {
  const { restartPolicy: _, ...spec } = mapOf(template, 'spec')
  return omitEmpty({ ...template, spec })
}

export const writeJob = (workload: WorkloadSpec): Readonly<Record<string, Json | undefined>> => {
  const { count, parallelism, restart, activeDeadlineMs, ttlAfterEndMs } = workload
  const indexed = isIndexed(workload)
  const secondsFrom = (ms: number | undefined): number | null =>
    ms === undefined ? null : Math.ceil(ms / 1_000)
  return {
    completions: parallelism === undefined ? null : count,
    parallelism: omitDefault(parallelism ?? count, 1),
    activeDeadlineSeconds: secondsFrom(activeDeadlineMs),
    ttlSecondsAfterFinished: secondsFrom(ttlAfterEndMs),
    backoffLimit: omitDefault(writeRetries(restart), RETRIES),
    completionMode: indexed ? 'Indexed' : null,
    template: withoutPolicy(writeTemplate(indexed ? withoutIndex(workload) : workload)),
  }
}

export const JOBS = controllerTranslation({ fields: JOB_FIELDS, read: readJob, write: writeJob })
