/** Standalone ReplicaSets and ReplicationControllers, which clients create directly. */

import { type JsonMap, mapOf, omitUnset } from '../../../../../api/manifests/json.ts'
import { kindNames } from '../../../core/kind.ts'
import { type KubernetesObject, withSpec } from '../../../core/object.ts'
import { required } from '../../../validation/problems.ts'
import { check, type Rules } from '../../../validation/rules.ts'
import { containerColumns, count, formatSelector, selectorColumn } from '../columns.ts'
import type { Controller, ControllerView } from '../controller.ts'
import { countPods, livePodsOf } from '../pod-counts.ts'
import { checkedBy, labelMismatch, SERVICE_RULES } from '../spec-rules.ts'
import { stoppedAtZero, withStopped } from '../stopped.ts'
import { serviceTranslation } from '../translation.ts'

const REPLICAS = serviceTranslation({
  kind: 'service',
  fields: { replicas: 'count' },
  readUpdate: () => ({ parallelism: 1, order: 'stop-first' }),
  writeUpdate: () => ({}),
})

/** Rules for a ReplicationController, whose selector is a plain label map and is mutable. */
const RC_RULES: Rules = {
  ...SERVICE_RULES,
  selector(value, path, spec) {
    const labels = mapOf(spec, 'template', 'metadata', 'labels')
    const isMatch = Object.entries(mapOf(value)).every(([key, text]) => labels[key] === text)
    if (Object.keys(mapOf(value)).length === 0) return [required(path)]
    return isMatch || spec.template === undefined ? [] : [labelMismatch(spec)]
  },
  template: (value, path, spec) =>
    value === undefined ? [required(path)] : SERVICE_RULES.template!(value, path, spec),
}

const withDefaults = (document: KubernetesObject): KubernetesObject =>
  withSpec(document, spec => ({ replicas: 1, ...spec }))

/** Defaults a ReplicationController's selector and labels to the labels of its pod template. */
const withTemplateLabels = (document: KubernetesObject): KubernetesObject => {
  const spec = mapOf(document, 'spec')
  const labels = mapOf(spec, 'template', 'metadata').labels as Readonly<Record<string, string>> | undefined
  if (labels === undefined) return document
  const { metadata } = document
  const isBare = Object.keys(metadata.labels ?? {}).length === 0
  const isSelecting = Object.keys(mapOf(spec, 'selector')).length > 0
  return {
    ...document,
    metadata: isBare ? { ...metadata, labels } : metadata,
    spec: isSelecting ? spec : { ...spec, selector: labels },
  }
}

export const setStatus = (
  generation: number,
  counts: { readonly all: number; readonly ready: number; readonly available: number },
): JsonMap => ({
  replicas: counts.all,
  ...omitUnset({
    fullyLabeledReplicas: counts.all,
    readyReplicas: counts.ready,
    availableReplicas: counts.available,
  }),
  observedGeneration: generation,
})

const columns = [
  count('Desired', 'spec', 'replicas'),
  count('Current', 'status', 'replicas'),
  count('Ready', 'status', 'readyReplicas'),
  ...containerColumns,
]

const common = {
  translation: REPLICAS,
  selectorOf: null,
  withDefaults,
  // Always paused, because a template change must affect only new pods.
  desiredStateOf: (document, current) => ({ ...stoppedAtZero(document, current), isPaused: true }),
  withRow: withStopped,
  statusOf: ({ state, workload, object, nowMs }: ControllerView) =>
    setStatus(object.metadata.generation!, countPods(livePodsOf(state, workload), workload, nowMs)),
  hasScale: true,
} satisfies Partial<Controller>

export const REPLICA_SET: Controller = {
  ...common,
  ...kindNames('apps/v1', 'ReplicaSet', { shortNames: ['rs'], categories: ['all'] }),
  columns: [...columns, selectorColumn],
  problemsOf: checkedBy(SERVICE_RULES),
}

export const REPLICATION_CONTROLLER: Controller = {
  ...common,
  ...kindNames('v1', 'ReplicationController', { shortNames: ['rc'], categories: ['all'] }),
  withDefaults: document => withDefaults(withTemplateLabels(document)),
  problemsOf: document => check(document.spec, RC_RULES, 'spec'),
  columns: [
    ...columns,
    {
      name: 'Selector',
      isWide: true,
      cell: object => formatSelector({ matchLabels: mapOf(object, 'spec', 'selector') }),
    },
  ],
}
