/**
 * Entry point of pod translation: converts between a Kubernetes pod template (or a bare pod) and the corresponding
 * fields of a Tutti workload spec. Throughout this folder, `read…` functions convert from Kubernetes to Tutti, and
 * `write…` functions render the inverse, omitting defaults. When a client reads an object, the rendered fields are
 * merged with its stored manifest, so that changes made through other APIs are visible. Field paths are relative to the
 * template, and each controller adds its own prefix. Pure.
 */
import { createHash } from 'node:crypto'
import {
  type ContainerSpec,
  isHostAddress,
  isSame,
  type PodTemplate,
  type RestartPolicy,
  STOP_GRACE_MS,
  type WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import {
  type Json,
  type JsonMap,
  omitDefault,
  omitEmpty,
  omitUndefined,
  omitUnset,
} from '../../../../api/manifests/json.ts'
import { byFields, byValue, type MergeRule } from '../../../../api/manifests/merge.ts'
import { readContainer, writeContainer } from './containers/container.ts'
import { readResources } from './containers/resources.ts'
import { writePodSecurity } from './containers/security.ts'
import { eachContainer, HANDLERS, PROBES, within } from './defaults.ts'
import { readPlace, writePlace } from './place/place.ts'
import type { PodFacts } from './pod-info.ts'
import { annotateClaimTemplates, readVolumePolicies } from './volumes/policies.ts'
import { WrittenVolumes } from './volumes/write.ts'

type AccountFields = Pick<PodTemplate, 'serviceAccount' | 'serviceAccountToken'>

const DEFAULT_ACCOUNT = 'default'

const accountOf = (spec: DocumentReader): string => spec.text('serviceAccountName', '') || DEFAULT_ACCOUNT

/** `spec` is the pod spec. */
const readServiceAccount = (spec: DocumentReader): AccountFields => {
  const isExplicit = spec.has('automountServiceAccountToken')
  if (isExplicit && !spec.flag('automountServiceAccountToken')) return {}
  return { serviceAccount: accountOf(spec), ...(isExplicit ? { serviceAccountToken: true } : {}) }
}

const writeServiceAccount = ({
  serviceAccount,
  serviceAccountToken,
}: AccountFields): Readonly<Record<string, Json | undefined>> =>
  serviceAccount === undefined
    ? { automountServiceAccountToken: false }
    : {
        serviceAccountName: serviceAccount === DEFAULT_ACCOUNT ? undefined : serviceAccount,
        automountServiceAccountToken: serviceAccountToken,
      }

/** The workload fields that a pod template determines. The controller supplies the others. */
export type TemplateSpec = Pick<
  WorkloadSpec,
  'pod' | 'place' | 'restart' | 'priority' | 'unreachable' | 'volumePolicies'
>

const GRACE_SECONDS = 30
const BACKOFF = { backoffMs: 500, backoffMsMax: 300_000, attemptsMax: null } as const
const POLICIES: Readonly<Record<string, RestartPolicy['policy']>> = {
  Always: 'always',
  OnFailure: 'on-failure',
  Never: 'never',
}

/** `isPod` is true for a bare pod, and false for a controller's template. */
export const readTemplate = (
  template: DocumentReader,
  current: WorkloadSpec | null,
  isPod = false,
): TemplateSpec => {
  const [metadata, spec] = [template.map('metadata'), template.map('spec')]
  const annotations = metadata.textMap('annotations')
  const facts: PodFacts = {
    annotations,
    serviceAccount: accountOf(spec),
    amounts: new Map(
      [...spec.maps('containers'), ...spec.maps('initContainers')].map(container => [
        container.text('name'),
        readResources(container.map('resources'), 'resources'),
      ]),
    ),
    isPod,
  }
  const priority = spec.number('priority', 0)
  return {
    pod: {
      labels: metadata.textMap('labels'),
      containers: readContainers(spec, facts, current),
      ...readPod(spec),
      ...markOf(annotations),
    },
    ...readPlace(spec),
    ...readVolumePolicies(spec),
    restart: { policy: POLICIES[spec.text('restartPolicy', '')] ?? 'always', ...BACKOFF },
    ...(priority === 0 ? {} : { priority }),
  }
}

const readContainers = (
  spec: DocumentReader,
  facts: PodFacts,
  current: WorkloadSpec | null,
): readonly ContainerSpec[] => {
  const context = {
    facts,
    pod: spec,
    volumes: new Map(spec.maps('volumes').map(volume => [volume.text('name'), volume])),
    registryCredentials: spec.maps('imagePullSecrets').map(secret => secret.text('name')),
  }
  const read = (fields: DocumentReader): ContainerSpec => {
    const known = current?.pod.containers.find(({ name }) => name === fields.text('name'))
    return readContainer(fields, context, known)
  }
  return [
    ...spec.maps('containers').map(read),
    ...spec.maps('initContainers').map((fields): ContainerSpec => {
      const role = fields.text('restartPolicy', '') === 'Always' ? 'sidecar' : 'init'
      return { ...read(fields), role }
    }),
  ]
}

/** The annotation that exposes a `templateMark` that was set through an API without annotations. */
const MARK = 'tutti/template-mark'

/**
 * Hashes the template's annotations into `templateMark`, so that changing one triggers a rollout.
 * `kubectl rollout restart` and the checksum annotations of Helm charts rely on this.
 */
const markOf = (annotations: Readonly<Record<string, string>>): Pick<PodTemplate, 'templateMark'> => {
  const texts = Object.entries(annotations).map(entry => JSON.stringify(entry))
  if (texts.length === 0) return {}
  if (texts.length === 1 && annotations[MARK]) return { templateMark: annotations[MARK] }
  return { templateMark: createHash('sha256').update(texts.sort().join()).digest('hex').slice(0, 16) }
}

const HOST_NAMESPACES = { hostNetwork: 'network', hostPID: 'pid', hostIPC: 'ipc' } as const

const readPod = (spec: DocumentReader): Partial<PodTemplate> => {
  const hostNamespaces = Object.entries(HOST_NAMESPACES).flatMap(([name, own]) =>
    spec.flag(name) ? [own] : [],
  )
  const aliases = spec
    .maps('hostAliases')
    .flatMap(fields => fields.texts('hostnames').map(host => [host, fields.text('ip')] as const))
  const sysctls = spec
    .map('securityContext')
    .maps('sysctls')
    .map(fields => [fields.text('name'), fields.text('value')] as const)
  const config = spec.map('dnsConfig')
  return {
    ...omitUnset({
      hostname: spec.text('hostname', ''),
      subdomain: spec.text('subdomain', ''),
      fullHostname: spec.flag('setHostnameAsFQDN'),
      serviceVariables: spec.value('enableServiceLinks') !== false,
      hostAliases: Object.fromEntries(aliases),
      dns: omitEmpty({
        servers: config.texts('nameservers'),
        search: config.texts('searches'),
        options: config.maps('options').map(option => {
          const value = option.text('value', '')
          return value === '' ? option.text('name') : `${option.text('name')}:${value}`
        }),
      }),
      hostNamespaces,
      sharedPidNamespace: spec.flag('shareProcessNamespace'),
      sysctls: Object.fromEntries(sysctls),
    }),
    stopGraceMs: spec.number('terminationGracePeriodSeconds', GRACE_SECONDS) * 1_000,
    ...omitUndefined({ activeDeadlineMs: spec.ms('activeDeadlineSeconds') }),
    ...readServiceAccount(spec),
  }
}

/** Renders the template's `metadata` and `spec`, omitting defaults. */
export const writeTemplate = (workload: WorkloadSpec): JsonMap => {
  const { pod, restart, priority } = workload
  const volumes = new WrittenVolumes(pod)
  const isOnHost = pod.hostNamespaces?.includes('network') === true
  const write = (container: ContainerSpec): JsonMap => writeContainer(container, volumes, isOnHost)
  const inits = pod.containers.filter(({ role }) => role !== undefined)
  const credentials = new Set(pod.containers.flatMap(({ registryCredentials = [] }) => registryCredentials))
  const policy = Object.keys(POLICIES).find(name => POLICIES[name] === restart.policy) ?? 'Always'
  return {
    metadata: omitEmpty({
      labels: pod.labels,
      annotations: omitEmpty({ [MARK]: pod.templateMark }),
    }),
    spec: omitEmpty({
      volumes: annotateClaimTemplates(volumes.all, workload),
      initContainers: inits.map(container => ({
        ...write(container),
        ...(container.role === 'sidecar' ? { restartPolicy: 'Always' } : {}),
      })),
      containers: pod.containers.filter(({ role }) => role === undefined).map(write),
      restartPolicy: omitDefault(policy, 'Always'),
      imagePullSecrets: [...credentials].map(name => ({ name })),
      ...writePod(pod),
      ...writePlace(workload),
      priority: priority || null,
    }),
  }
}

const writePod = (pod: PodTemplate): Readonly<Record<string, Json | undefined>> => {
  const { dns = {}, hostNamespaces = [], stopGraceMs = STOP_GRACE_MS, activeDeadlineMs } = pod
  const hostsByAddress = new Map<string, string[]>()
  // Skip aliases that point to a workload instead of an IP address. Kubernetes uses Services for those.
  for (const [host, address] of Object.entries(pod.hostAliases ?? {}))
    if (isHostAddress(address)) hostsByAddress.set(address, [...(hostsByAddress.get(address) ?? []), host])
  return {
    terminationGracePeriodSeconds: omitDefault(Math.ceil(stopGraceMs / 1_000), GRACE_SECONDS),
    activeDeadlineSeconds: activeDeadlineMs === undefined ? null : Math.ceil(activeDeadlineMs / 1_000),
    ...Object.fromEntries(
      Object.entries(HOST_NAMESPACES).map(([name, own]) => [name, hostNamespaces.includes(own) || null]),
    ),
    shareProcessNamespace: pod.sharedPidNamespace,
    ...writeServiceAccount(pod),
    // Omit a hostname with placeholders, which only Tutti expands.
    hostname: pod.hostname?.includes('$(') ? null : pod.hostname,
    subdomain: pod.subdomain,
    setHostnameAsFQDN: pod.fullHostname,
    enableServiceLinks: pod.serviceVariables ? null : false,
    hostAliases: [...hostsByAddress].map(([ip, hostnames]) => ({ ip, hostnames })),
    dnsConfig: omitEmpty({
      nameservers: dns.servers,
      searches: dns.search,
      options: (dns.options ?? []).map(option => {
        const [name = '', value] = option.split(/:(.*)/s)
        return omitEmpty({ name, value })
      }),
    }),
    securityContext: omitEmpty({
      ...writePodSecurity(pod.containers),
      sysctls: Object.entries(pod.sysctls ?? {}).map(([name, value]) => ({ name, value })),
    }),
  }
}

/**
 * Repairs volume references after a merge. Tutti does not store volume names, so `written`, the rendered template, has
 * generated ones. A mount with a generated name is pointed to the client's equal volume, or else its volume is added.
 */
export const withVolumeNames = (template: JsonMap, written: JsonMap): JsonMap => {
  const spec = (template.spec ?? {}) as JsonMap
  const volumes = [...((spec.volumes ?? []) as readonly JsonMap[])]
  const names = new Set(volumes.map(({ name }) => name))
  const others = (((written.spec ?? {}) as JsonMap).volumes ?? []) as readonly JsonMap[]
  const nameOf = (name: Json): Json => {
    const volume = names.has(name) ? undefined : others.find(other => other.name === name)
    if (volume === undefined) return name
    const own = volumes.find(each => isSame({ ...each, name }, volume))
    if (own !== undefined) return own.name!
    volumes.push(volume)
    names.add(name)
    return name
  }
  const renamed = within('volumeMounts', mount => ({ ...mount, name: nameOf(mount.name ?? '') }))
  return { ...template, spec: { ...eachContainer(spec, renamed), ...omitEmpty({ volumes }) } }
}

const containerRules = (list: string): Readonly<Record<string, MergeRule>> => ({
  [`${list}.ports`]: byFields('containerPort', 'protocol'),
  [`${list}.envFrom`]: byValue,
  [`${list}.env[].valueFrom`]: 'atomic',
  [`${list}.volumeMounts`]: byFields('mountPath'),
  [`${list}.lifecycle.postStart`]: 'atomic',
  [`${list}.lifecycle.preStop`]: 'atomic',
  ...Object.fromEntries(
    PROBES.flatMap(probe => [
      [`${list}.${probe}`, 'removed-whole' as const],
      ...HANDLERS.map(handler => [`${list}.${probe}.${handler}`, 'removed-whole' as const] as const),
    ]),
  ),
})

export const TEMPLATE_RULES: Readonly<Record<string, MergeRule>> = {
  ...containerRules('spec.containers[]'),
  ...containerRules('spec.initContainers[]'),
  'spec.tolerations': byValue,
  'spec.hostAliases': byFields('ip'),
  'spec.topologySpreadConstraints': byFields('topologyKey', 'whenUnsatisfiable'),
  'spec.affinity.nodeAffinity': 'atomic',
  'spec.affinity.podAffinity': 'atomic',
  'spec.affinity.podAntiAffinity': 'atomic',
}
