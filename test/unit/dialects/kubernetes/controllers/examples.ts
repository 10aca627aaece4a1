/**
 * Example documents of each controller. Together they have every field that Tutti translates, except those of the pod
 * template.
 */
import type { Json, JsonMap } from '../../../../../node/api/manifests/json.ts'

const SMALL: JsonMap = { spec: { containers: [{ name: 'main', image: 'nginx:1.27' }] } }

const metadata = { name: 'web', namespace: 'shop', labels: { team: 'a' }, annotations: { note: 'b' } }

/** Builds a base document, and one more for each set of fields in `own`. */
const documents = (template: (pod: JsonMap) => JsonMap, own: readonly JsonMap[]): readonly Json[] => [
  { metadata, spec: template({ metadata: { labels: { app: 'web' } }, ...SMALL }) },
  ...own.map(fields => ({ metadata: { name: 'web' }, spec: { ...template(SMALL), ...fields } })),
]

const plain = (pod: JsonMap): JsonMap => ({ template: pod })
const rolling = (rollingUpdate: JsonMap): JsonMap => ({ type: 'RollingUpdate', rollingUpdate })
const selector = { matchLabels: { app: 'web' } }

const JOBS: readonly JsonMap[] = [
  { completions: 5, parallelism: 2, backoffLimit: 0 },
  { parallelism: 3, activeDeadlineSeconds: 60, ttlSecondsAfterFinished: 0 },
  { completions: 3, completionMode: 'Indexed' },
]

export const EXAMPLES = {
  Deployment: documents(plain, [
    { selector, replicas: 3, strategy: rolling({ maxSurge: '25%', maxUnavailable: '25%' }) },
    { replicas: 0, strategy: rolling({ maxSurge: 0, maxUnavailable: 2 }), minReadySeconds: 10 },
    { strategy: rolling({ maxSurge: 1, maxUnavailable: 2 }), progressDeadlineSeconds: 60 },
    { strategy: rolling({ maxSurge: '50%', maxUnavailable: 0 }), progressDeadlineSeconds: 2_147_483_647 },
    { strategy: { type: 'Recreate' } },
  ]),
  ReplicaSet: documents(plain, [{ selector, replicas: 3, minReadySeconds: 5 }]),
  StatefulSet: documents(plain, [
    { selector, replicas: 3, serviceName: 'web', podManagementPolicy: 'OrderedReady', minReadySeconds: 5 },
    { podManagementPolicy: 'Parallel', updateStrategy: rolling({ partition: 2, maxUnavailable: 2 }) },
    { updateStrategy: rolling({ partition: 0, maxUnavailable: '30%' }) },
    {
      template: {
        spec: {
          containers: [
            { name: 'main', image: 'nginx:1.27', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
        },
      ],
    },
  ]),
  DaemonSet: documents(plain, [
    { selector, updateStrategy: rolling({ maxSurge: 0, maxUnavailable: 1 }), minReadySeconds: 5 },
    { updateStrategy: rolling({ maxSurge: '10%', maxUnavailable: 0 }) },
    { updateStrategy: rolling({ maxSurge: 0, maxUnavailable: '10%' }) },
  ]),
  Job: documents(plain, JOBS),
  CronJob: documents(
    pod => ({ schedule: '0 3 * * *', jobTemplate: { spec: { template: pod } } }),
    [
      ...JOBS.map(job => ({ jobTemplate: { metadata: {}, spec: { ...job, template: SMALL } } })),
      { timeZone: 'Europe/Berlin', startingDeadlineSeconds: 100, suspend: true },
      { schedule: '@every 1h30m', concurrencyPolicy: 'Forbid' },
      { concurrencyPolicy: 'Replace', successfulJobsHistoryLimit: 0, failedJobsHistoryLimit: 5 },
    ],
  ),
} satisfies Readonly<Record<string, readonly Json[]>>
