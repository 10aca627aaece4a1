/** StatefulSets: services whose pods have fixed names, an order and volumes of their own. Pure. */
import type { UpdatePolicy, WorkloadSpec } from '../../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { readTemplate, writeTemplate } from '../../pod-spec/template.ts'
import { amountAtOnce, amountOf, parallelismOf } from '../amounts.ts'
import { controllerTranslation, readMinReady, writeMinReady } from '../translation.ts'

const ONE = { count: 1 } as const
const CLAIM = { volumeClaimTemplate: { spec: { accessModes: ['ReadWriteOnce'] } } }

const readUpdate = (spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  const rolling = spec.map('updateStrategy').map('rollingUpdate')
  const partition = rolling.number('partition', 0)
  return {
    ...parallelismOf(amountOf(rolling, 'maxUnavailable', ONE), current),
    order: 'stop-first',
    ...readMinReady(spec),
    onFailure: 'wait',
    progressDeadlineMs: null,
    ...(partition === 0 ? {} : { partition }),
  }
}

const writeUpdate = ({ partition = 0, ...update }: UpdatePolicy): JsonMap =>
  omitEmpty({
    rollingUpdate: omitEmpty({
      partition: partition || null,
      maxUnavailable: omitDefault(amountAtOnce(update), 1),
    }),
  })

/** The claims of a StatefulSet are volumes of each slot, as the ephemeral ones of a template are. */
const withClaims = (spec: DocumentReader): DocumentReader => {
  const template = (spec.value('template') ?? {}) as JsonMap
  const names = spec.maps('volumeClaimTemplates').map(claim => claim.map('metadata').text('name'))
  const pod = mapOf(template, 'spec')
  const others = ((pod.volumes ?? []) as readonly JsonMap[]).filter(
    ({ name }) => !names.includes(String(name)),
  )
  const volumes = [...others, ...names.map(name => ({ name, ephemeral: CLAIM }))]
  return new DocumentReader({ ...template, spec: { ...pod, volumes } }, 'spec.template')
}

/** The template without the volumes of the slots, and those as claims. */
const writeClaims = (template: JsonMap): JsonMap => {
  const { volumes = [], subdomain: _, ...pod } = mapOf(template, 'spec')
  const all = volumes as readonly JsonMap[]
  const others = all.filter(({ ephemeral }) => ephemeral === undefined)
  const claims = all.filter(({ ephemeral }) => ephemeral !== undefined)
  return {
    template: { ...template, spec: { ...pod, ...omitEmpty({ volumes: others }) } },
    volumeClaimTemplates: claims.map(({ name = null }) => ({ metadata: { name } })),
  }
}

/** It never changes. A StatefulSet of an earlier version, which has no variables of services either, goes on without a domain. */
const serviceOf = (spec: DocumentReader, current: WorkloadSpec | null): string => {
  const { subdomain, serviceVariables } = current?.pod ?? { serviceVariables: true }
  return subdomain === undefined && !serviceVariables ? '' : spec.text('serviceName', '')
}

/** `web-0`: others find a pod by it, whatever node it runs on. */
const withHostNames = (
  template: ReturnType<typeof readTemplate>,
  name: string,
  service: string,
): ReturnType<typeof readTemplate> => {
  const { subdomain: _, ...pod } = template.pod
  const hostname = `${name}-$(INDEX)`
  return {
    ...template,
    pod: { ...pod, name: hostname, hostname, ...(service ? { subdomain: service } : {}) },
  }
}

export const STATEFUL_SETS = controllerTranslation({
  fields: {
    replicas: 'count',
    selector: 'stored',
    'template.spec.hostname': { warned: 'pods have the name of the StatefulSet and their number' },
    'template.spec.subdomain': { warned: 'pods have that of serviceName' },
    serviceName: 'pod.subdomain',
    podManagementPolicy: 'ordered',
    'updateStrategy.type': 'stored',
    'updateStrategy.rollingUpdate.partition': 'update.partition',
    'updateStrategy.rollingUpdate.maxUnavailable': ['update.parallelism', 'update.parallelismPercent'],
    minReadySeconds: 'update.minReadyMs',
    revisionHistoryLimit: 'stored',
    'volumeClaimTemplates[].metadata.name': 'pod.containers[].mounts',
    volumeClaimTemplates: 'pod.containers[].mounts',
    'volumeClaimTemplates[].spec': 'stored',
    persistentVolumeClaimRetentionPolicy: {
      warned: 'volumes stay until a client removes them',
      unless: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    },
    ordinals: { refused: 'the numbers of its pods begin with 0', unless: { start: 0 } },
  },
  read(spec, current, name) {
    const template = withHostNames(readTemplate(withClaims(spec), current), name, serviceOf(spec, current))
    const isOrdered = spec.text('podManagementPolicy', 'OrderedReady') === 'OrderedReady'
    return {
      kind: 'service',
      count: spec.number('replicas', 1),
      ...template,
      update: readUpdate(spec, current),
      ...(isOrdered ? { ordered: true } : {}),
    }
  },
  write: workload => ({
    replicas: omitDefault(workload.count, 1),
    serviceName: workload.pod.subdomain,
    podManagementPolicy: workload.ordered ? null : 'Parallel',
    ...writeClaims(omitEmpty(writeTemplate(workload))),
    updateStrategy: writeUpdate(workload.update),
    ...writeMinReady(workload.update),
  }),
})
