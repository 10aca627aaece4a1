/**
 * Translates between a StatefulSet and a Tutti service whose pods have stable names, an order and their own volumes.
 * Pure.
 */
import type { UpdatePolicy, WorkloadSpec } from '../../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, mapOf, omitDefault, omitEmpty } from '../../../../../api/manifests/json.ts'
import { readTemplate, type TemplateSpec, writeTemplate } from '../../pod-spec/template.ts'
import { amountAtOnce, parallelismOf, readAmount } from '../amounts.ts'
import { controllerTranslation, readMinReady, writeMinReady } from '../translation.ts'

const ONE = { count: 1 } as const
const CLAIM_SPEC = { accessModes: ['ReadWriteOnce'] }

const readUpdate = (spec: DocumentReader, current: WorkloadSpec | null): UpdatePolicy => {
  const rolling = spec.map('updateStrategy').map('rollingUpdate')
  const partition = rolling.number('partition', 0)
  return {
    ...parallelismOf(readAmount(rolling, 'maxUnavailable', ONE), current),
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

/**
 * Rewrites `volumeClaimTemplates` as generic ephemeral volumes of the pod template. Both translate to one volume per
 * replica.
 */
const withClaims = (spec: DocumentReader): DocumentReader => {
  const template = (spec.value('template') ?? {}) as JsonMap
  const claims = spec.maps('volumeClaimTemplates').map(claim => {
    const metadata = { annotations: claim.map('metadata').textMap('annotations') }
    const volumeClaimTemplate = { metadata, spec: CLAIM_SPEC }
    return { name: claim.map('metadata').text('name'), ephemeral: { volumeClaimTemplate } }
  })
  const names = claims.map(({ name }) => name)
  const pod = mapOf(template, 'spec')
  const others = ((pod.volumes ?? []) as readonly JsonMap[]).filter(
    ({ name }) => !names.includes(String(name)),
  )
  const volumes = [...others, ...claims]
  return new DocumentReader({ ...template, spec: { ...pod, volumes } }, 'spec.template')
}

/** The inverse of `withClaims`: moves the per-replica volumes from the template to `volumeClaimTemplates`. */
const writeClaims = (template: JsonMap): JsonMap => {
  const { volumes = [], subdomain: _, ...pod } = mapOf(template, 'spec')
  const all = volumes as readonly JsonMap[]
  const others = all.filter(({ ephemeral }) => ephemeral === undefined)
  const claims = all.filter(({ ephemeral }) => ephemeral !== undefined)
  return {
    template: { ...template, spec: { ...pod, ...omitEmpty({ volumes: others }) } },
    volumeClaimTemplates: claims.map(claim => ({
      metadata: { name: claim.name ?? null, ...mapOf(claim, 'ephemeral', 'volumeClaimTemplate', 'metadata') },
    })),
  }
}

/**
 * The pods' subdomain, from the immutable `serviceName`. A StatefulSet that an older Tutti version created,
 * recognizable by its lack of service variables, keeps running without a subdomain.
 */
const serviceOf = (spec: DocumentReader, current: WorkloadSpec | null): string => {
  const { subdomain, serviceVariables } = current?.pod ?? { serviceVariables: true }
  return subdomain === undefined && !serviceVariables ? '' : spec.text('serviceName', '')
}

/** Gives each pod a stable name and hostname, such as `web-0`, on whichever node it runs. */
const withHostNames = (template: TemplateSpec, name: string, service: string): TemplateSpec => {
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
    'template.spec.hostname': { warned: 'the hostname is the name of the StatefulSet and the ordinal' },
    'template.spec.subdomain': { warned: 'the subdomain is serviceName' },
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
      warned: 'volumes are retained until a client deletes them',
      unless: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    },
    ordinals: { refused: 'ordinals always start at 0', unless: { start: 0 } },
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
