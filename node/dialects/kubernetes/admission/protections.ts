/**
 * Finds security settings that Tutti cannot enforce, so that admission can reject them or warn. It covers what the
 * field tables of workloads do not: labels, annotations, and the fields of other kinds. Pure.
 */
import { reviewSettings, type SettingsReview, type UnsupportedSetting } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, listOf, mapOf } from '../../../api/manifests/json.ts'
import type { KubernetesObject } from '../core/object.ts'

type Setting = readonly [name: string, setting: UnsupportedSetting | null]

const PUBLIC_PORT = {
  refused:
    'every node opens the port to all addresses; restrict the port in the firewall of the machines, or use the type ClusterIP',
} as const
const SOURCE_RANGES = 'service.beta.kubernetes.io/load-balancer-source-ranges'
/** Matches the annotations that request an internal load balancer from the large cloud providers. */
const INTERNAL_BALANCER = /(?:load-balancer|lb)-(?:internal|scheme|type)$|internal-load-balancer$/

const isRestricted = (ranges: readonly Json[]): boolean =>
  ranges.length > 0 && !ranges.some(range => String(range).trim() === '0.0.0.0/0')

const restrictsBalancer = (name: string, value: string): boolean => {
  if (name === SOURCE_RANGES) return isRestricted(value.split(',').filter(Boolean))
  return INTERNAL_BALANCER.test(name) && /^(?:true|internal|0\.0\.0\.0\/0)$/i.test(value)
}

/** Kubernetes applies source ranges and these annotations only to the type LoadBalancer. */
function* serviceSettings(service: JsonMap): Generator<Setting> {
  const { type, loadBalancerSourceRanges } = mapOf(service, 'spec')
  if (type !== 'LoadBalancer') return
  if (isRestricted(listOf(loadBalancerSourceRanges))) yield ['spec.loadBalancerSourceRanges', PUBLIC_PORT]
  for (const [name, value] of Object.entries(mapOf(service, 'metadata', 'annotations')))
    if (restrictsBalancer(name, String(value))) yield [`metadata.annotations[${name}]`, PUBLIC_PORT]
}

const NO_POD_SECURITY = 'Tutti has no Pod Security Admission'

function* namespaceSettings(namespace: JsonMap): Generator<Setting> {
  const labels = mapOf(namespace, 'metadata', 'labels')
  for (const mode of ['enforce', 'audit', 'warn']) {
    const name = `pod-security.kubernetes.io/${mode}`
    if ((labels[name] ?? 'privileged') === 'privileged') continue
    yield [
      `metadata.labels[${name}]`,
      mode === 'enforce'
        ? { refused: `${NO_POD_SECURITY}; a token without --allow host-mounts cannot run privileged pods` }
        : { warned: NO_POD_SECURITY },
    ]
  }
}

function* claimSettings(claim: JsonMap, path: string): Generator<Setting> {
  if (listOf(mapOf(claim, 'spec').accessModes).includes('ReadWriteOncePod'))
    yield [
      `${path}spec.accessModes: ReadWriteOncePod`,
      { refused: 'all pods on the node of a volume can mount it; use ReadWriteOnce' },
    ]
}

const APPARMOR = 'container.apparmor.security.beta.kubernetes.io/'

const hasSeveralModes = ({ items, defaultMode }: JsonMap): boolean =>
  new Set(listOf(items).map(item => mapOf(item).mode ?? defaultMode)).size > 1

function* podSettings(pod: JsonMap, path: string): Generator<Setting> {
  for (const [name, value] of Object.entries(mapOf(pod, 'metadata', 'annotations')))
    if (name.startsWith(APPARMOR) && String(value).startsWith('localhost/'))
      yield [`${path}metadata.annotations[${name}]`, { refused: 'use securityContext.appArmorProfile' }]
  for (const [at, volume] of listOf(mapOf(pod, 'spec').volumes).entries()) {
    const projected = mapOf(volume, 'projected')
    const sources = [volume, ...listOf(projected.sources)]
    if (
      sources.some(source =>
        ['configMap', 'secret'].some(kind => hasSeveralModes({ ...projected, ...mapOf(source, kind) })),
      )
    )
      yield [
        `${path}spec.volumes[${at}]: a mode for each item`,
        { warned: 'every file gets the permissions that all items share' },
      ]
  }
}

function* settingsOf(kind: string, object: JsonMap): Generator<Setting> {
  if (kind === 'Service') yield* serviceSettings(object)
  else if (kind === 'Namespace') yield* namespaceSettings(object)
  else if (kind === 'PersistentVolumeClaim') yield* claimSettings(object, '')
  else if (kind === 'Pod') yield* podSettings(object, '')
  else if (kind === 'CronJob')
    yield* podSettings(
      mapOf(object, 'spec', 'jobTemplate', 'spec', 'template'),
      'spec.jobTemplate.spec.template.',
    )
  else {
    yield* podSettings(mapOf(object, 'spec', 'template'), 'spec.template.')
    for (const [at, claim] of listOf(mapOf(object, 'spec').volumeClaimTemplates).entries())
      yield* claimSettings(mapOf(claim), `spec.volumeClaimTemplates[${at}].`)
  }
}

export const reviewObject = (kind: string, object: KubernetesObject): SettingsReview =>
  reviewSettings(settingsOf(kind, object as JsonMap))
