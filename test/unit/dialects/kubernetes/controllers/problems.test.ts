/**
 * Validation of controllers. Errors for names, required fields and immutable fields match kube-apiserver 1.32.13. For
 * other errors, only the field path matches.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import type { KubernetesObject } from '../../../../../node/dialects/kubernetes/core/object.ts'
import { CONTROLLERS } from '../../../../../node/dialects/kubernetes/kinds/controllers/all.ts'
import { completeDocument } from '../../../../../node/dialects/kubernetes/kinds/controllers/defaults.ts'

const pods = (spec: JsonMap = {}): JsonMap => ({
  metadata: { labels: { app: 'a' } },
  spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
})
const selected: JsonMap = { selector: { matchLabels: { app: 'a' } }, template: pods() }
const job: JsonMap = { template: { spec: { ...(pods().spec as JsonMap), restartPolicy: 'Never' } } }
const cron = (spec: JsonMap): JsonMap => ({ schedule: '0 3 * * *', jobTemplate: { spec: job }, ...spec })

const problemsOf = (kind: string, spec: JsonMap, before?: JsonMap): readonly string[] => {
  const controller = CONTROLLERS.find(one => one.kind === kind)!
  const complete = (fields: JsonMap): KubernetesObject =>
    completeDocument(controller, { apiVersion: '', kind, metadata: { name: 'x' }, spec: fields })
  const problems = controller.problemsOf!(complete(spec), before === undefined ? null : complete(before))
  return problems.map(({ field, message }) => `${field}: ${message}`)
}

const SELECTOR_MISMATCH =
  'spec.template.metadata.labels: Invalid value: map[string]string{"app":"a"}: `selector` does not match template `labels`'

const CASES: readonly (readonly [kind: string, spec: JsonMap, ...problems: readonly string[]])[] = [
  ['Deployment', selected],
  ['Deployment', { ...selected, replicas: -1 }, 'spec.replicas'],
  ['Deployment', { ...selected, selector: { matchLabels: { app: 'b' } } }, SELECTOR_MISMATCH],
  ['Deployment', { template: pods() }, 'spec.selector: Required value', SELECTOR_MISMATCH],
  [
    'Deployment',
    { ...selected, strategy: { type: 'Recreate', rollingUpdate: { maxSurge: 1 } } },
    'spec.strategy.rollingUpdate',
  ],
  [
    'Deployment',
    { ...selected, strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 0 } } },
    'spec.strategy.rollingUpdate.maxUnavailable',
  ],
  [
    'Deployment',
    { ...selected, template: pods({ restartPolicy: 'Never' }) },
    'spec.template.spec.restartPolicy',
  ],
  ['StatefulSet', { ...selected, podManagementPolicy: 'Any' }, 'spec.podManagementPolicy'],
  [
    'DaemonSet',
    { ...selected, updateStrategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 0 } } },
    'spec.updateStrategy.rollingUpdate.maxSurge',
  ],
  ['ReplicationController', { template: pods() }],
  ['ReplicationController', { selector: { app: 'b' } }, 'spec.template: Required value'],
  ['Job', job],
  [
    'Job',
    { template: pods() },
    'spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"',
  ],
  ['CronJob', cron({ schedule: '@hourly', timeZone: 'Europe/Berlin' })],
  ['CronJob', cron({ schedule: '61 * * * *' }), 'spec.schedule'],
  ['CronJob', cron({ schedule: 'every day' }), 'spec.schedule'],
  ['CronJob', cron({ timeZone: 'Nowhere/City' }), 'spec.timeZone'],
]

for (const [kind, spec, ...problems] of CASES)
  test(`${kind}: ${problems.join(' ') || `${JSON.stringify(spec)} is accepted`}`, () => {
    const found = problemsOf(kind, spec)
    assert.equal(
      found.map((text, at) => (problems[at]?.includes(': ') ? text : text.split(':', 1)[0])),
      problems,
    )
  })

test('changes to immutable fields are rejected', () => {
  const other = {
    selector: { matchLabels: { app: 'b' } },
    template: { ...pods(), metadata: { labels: { app: 'b' } } },
  }
  assert.equal(problemsOf('Deployment', other, selected), [
    'spec.selector: Invalid value: v1.LabelSelector{MatchLabels:map[string]string{"app":"b"}, MatchExpressions:[]v1.LabelSelectorRequirement(nil)}: field is immutable',
  ])
  assert.equal(problemsOf('Job', { ...job, completions: 3 }, { ...job, completions: 1 }), [
    'spec.completions: Invalid value: 3: field is immutable',
  ])
  assert.match(
    problemsOf('StatefulSet', { ...selected, serviceName: 'b' }, selected)[0]!,
    /^spec: Forbidden: updates to statefulset spec/,
  )
})

test.run()
