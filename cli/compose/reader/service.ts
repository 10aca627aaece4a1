/** Translates one Compose service into a workload in workload file format. */
import { SEPARATE_NETWORKS_LABEL } from '../../../scheduler/index.ts'
import { PROJECT_LABEL } from '../project-label.ts'
import type { FormContainer, FormWorkload } from '../workload-form.ts'
import { builtName } from './build.ts'
import { readDeploy } from './deploy.ts'
import { isCdiName } from './device-requests.ts'
import { toDockerOptions } from './docker-options.ts'
import { toHealth } from './health.ts'
import { type Named, readMounts } from './mounts.ts'
import { networksOf, type ProjectNetworks, type ServiceNetworks } from './networks.ts'
import { readPorts } from './ports.ts'
import type { Resources } from './resources.ts'
import { sharedServiceOf } from './shared-pods.ts'
import { usesImagePort, withSitePorts } from './site-ports.ts'
import { readSites } from './sites.ts'
import { compact, isTree, type Notes, type Tree, TreeReader } from './values.ts'

export type ServiceContext = {
  readonly project: string
  readonly named: Named
  /** The services in active profiles. A dependency on any other service counts as missing. */
  readonly services: ReadonlySet<string>
  /** The aliases that `links` give each service. */
  readonly aliases: ReadonlyMap<string, readonly string[]>
  readonly networks: ProjectNetworks
  /** The services that another service depends on with the condition `service_healthy`. */
  readonly awaitedHealthy: ReadonlySet<string>
}

/** Tree that are accepted and ignored here. They matter only to other tools, or are handled elsewhere. */
const IGNORED = ['annotations', 'attach', 'develop', 'profiles', 'pull_refresh_after']
const WARNED: Readonly<Record<string, string>> = {
  mac_address: 'has no effect: pods have no fixed addresses',
  credential_spec: 'is for Windows and has no effect',
  isolation: 'is for Windows and has no effect',
  cpu_count: 'is for Windows and has no effect',
  cpu_percent: 'is for Windows and has no effect',
  platform: 'has no effect: an image runs on nodes of its own architecture',
}
const UNSUPPORTED: Readonly<Record<string, string>> = {
  provider: 'is not supported: start what it provides separately',
  models: 'is not supported: run the model as a service',
  volumes_from: 'is not supported: name the volumes of the other service here too',
  external_links: 'is not supported: add the address under extra_hosts',
}

export const toWorkload = (name: string, tree: Tree, context: ServiceContext, notes: Notes): FormWorkload => {
  const service = new TreeReader(tree, ['services', name], notes)
  for (const [field, why] of Object.entries(UNSUPPORTED))
    if (service.value(field) !== null) service.refuse(field, why)
  for (const [field, why] of Object.entries(WARNED))
    if (service.value(field) !== null) service.warn(field, why)
  for (const field of [...IGNORED, 'links']) service.value(field)
  const [deployment, amounts] = readDeploy(service)
  const health = toHealth(service, context.awaitedHealthy.has(name))
  const container = { ...toContainer(service, name, context, amounts), ...compact({ health: health.check }) }
  const networks = networksOf(service, context.networks, context.aliases.get(name) ?? [])
  const pod = toPod(service, networks) as Tree & { readonly labels?: Readonly<Record<string, string>> }
  const siteLabels = { ...pod.labels, ...(deployment.labels as typeof pod.labels) }
  const isOnHost = tree.network_mode === 'host'
  const { sites, ports } = readSites(service, { container, secrets: context.named.secrets, isOnHost })
  const isSeparated =
    context.networks.isSeparated && pod.networks === networks.merged && !sharedServiceOf(tree.network_mode)
  const workload = {
    name: `${context.project}/${name}`,
    ...deployment,
    labels: {
      ...health.labels,
      ...(!isOnHost && usesImagePort(container, siteLabels) ? { 'tutti.port': 'image' } : {}),
      ...deployment.labels,
      ...(isSeparated ? { [SEPARATE_NETWORKS_LABEL]: 'separate' } : {}),
      // Docker clients identify a project's containers by these labels.
      [PROJECT_LABEL]: context.project,
      'com.docker.compose.service': name,
    },
    ...(isSeparated ? { networks: networks.separate } : {}),
    ...compact(readDependencies(service, context)),
    ...(sites.length === 0 ? {} : { sites }),
    pod: { ...pod, containers: [withSitePorts(container, siteLabels, isOnHost, ports) as FormContainer] },
  }
  service.end()
  return workload
}

const toContainer = (
  service: TreeReader,
  name: string,
  { named, project }: ServiceContext,
  { limits, resources, options }: Resources,
): Tree => {
  const isBuilt = service.value('build') !== null
  const image = service.text('image') ?? (isBuilt ? builtName(project, name) : null)
  if (image === null) service.refuse('image', 'is missing, and so is build')
  const environment = Object.entries(service.pairs('environment'))
  const hooks = compact({ postStart: hookOf(service, 'post_start'), preStop: hookOf(service, 'pre_stop') })
  return compact({
    name: 'main',
    // A placeholder: a missing image has already been reported above, so the project will be rejected.
    image: image ?? 'missing',
    entrypoint: service.words('entrypoint'),
    command: service.words('command'),
    env: Object.fromEntries(environment.map(([key, value]) => [key, value ?? ''])),
    workingDir: service.text('working_dir'),
    user: service.text('user'),
    groups: service.texts('group_add'),
    ports: readPorts(service),
    mounts: readMounts(service, name, named),
    hooks,
    stopSignal: service.text('stop_signal'),
    tty: service.flag('tty'),
    stdin: service.flag('stdin_open') === true ? 'open' : null,
    pullPolicy: readPullPolicy(service, isBuilt),
    ulimits: service.map('ulimits') === null ? null : service.value('ulimits'),
    security: compact({
      privileged: service.flag('privileged'),
      readOnlyRootFilesystem: service.flag('read_only'),
      capAdd: service.texts('cap_add'),
      capDrop: service.texts('cap_drop'),
      devices: service.texts('devices').filter(device => !isCdiName(device)),
      profiles: service.texts('security_opt'),
    }),
    dockerOptions: { ...toDockerOptions(service), ...options },
    limits,
    resources,
  })
}

const PULL_POLICIES: Readonly<Record<string, string>> = {
  always: 'always',
  never: 'never',
  missing: 'missing',
  if_not_present: 'missing',
  daily: 'always',
  weekly: 'always',
}

const readPullPolicy = (service: TreeReader, isBuilt: boolean): string | null => {
  const policy = service.text('pull_policy')
  if (policy === null || (isBuilt && policy === 'build')) return null
  const known = PULL_POLICIES[policy.replace(/^every_.*/, 'always')]
  return known ?? service.refuse('pull_policy', `must be always, missing or never, got "${policy}"`)
}

const hookOf = (service: TreeReader, field: string): readonly string[] | null => {
  const [hook, more] = service.items(field)
  if (hook === undefined) return null
  const reader = new TreeReader(
    isTree(hook) ? hook : { command: hook },
    [...service.path, field, 0],
    service.notes,
  )
  const command = reader.words('command')
  for (const name of ['user', 'privileged', 'working_dir', 'environment'])
    if (reader.value(name) !== null)
      reader.refuse(name, 'is not supported: the hook runs with the settings of the service')
  reader.end()
  if (more !== undefined) service.refuse(field, 'must be one command: join them in a script')
  return command
}

const CONDITIONS: ReadonlySet<string> = new Set([
  'service_started',
  'service_healthy',
  'service_completed_successfully',
])

/**
 * Translates `depends_on` into `dependsOn` (services that must be ready first) and `dependsOnSuccess` (services that
 * must have completed). Docker waits for health only with `service_healthy`; Tutti always waits until a dependency is
 * ready.
 */
const readDependencies = (service: TreeReader, { services }: ServiceContext): Tree => {
  const all = service.map('depends_on')
  const dependsOn: string[] = []
  const dependsOnSuccess: string[] = []
  for (const name of Object.keys(all === null ? {} : (service.value('depends_on') as Tree))) {
    const settings = all?.map(name) ?? null
    const isRequired = settings?.flag('required') !== false
    const condition = settings?.text('condition') ?? 'service_started'
    if (!CONDITIONS.has(condition))
      settings?.refuse('condition', `must be one of ${[...CONDITIONS].join(', ')}, got "${condition}"`)
    if (settings?.flag('restart') === true)
      settings.warn('restart', `has no effect: the service keeps running when ${name} is replaced`)
    settings?.end()
    if (services.has(name)) {
      if (!isRequired) settings?.warn('required', `has no effect: ${name} is in the file, and is waited for`)
      if (condition === 'service_completed_successfully') dependsOnSuccess.push(name)
      else dependsOn.push(name)
    } else if (isRequired) all?.refuse(name, 'is not a service in the file, or its profile is inactive')
  }
  return { dependsOn: nonEmpty(dependsOn), dependsOnSuccess: nonEmpty(dependsOnSuccess) }
}

const NAMESPACES: Readonly<Record<string, string>> = {
  network_mode: 'network',
  pid: 'pid',
  ipc: 'ipc',
  uts: 'uts',
  userns_mode: 'user',
}
/** Namespace modes that are equivalent to the default: the pod has its own namespace. */
const OWN_NAMESPACE = new Set(['bridge', 'default', 'private', 'shareable', ''])

const toPod = (service: TreeReader, { merged }: ServiceNetworks): Tree => {
  const networkMode = service.text('network_mode')
  const shared = Object.entries(NAMESPACES).flatMap(([field, namespace]) => {
    const mode = service.text(field)
    if (mode === 'host') return [namespace]
    if (mode === null || OWN_NAMESPACE.has(mode)) return []
    if (field !== 'network_mode')
      service.refuse(field, `must be host, got "${mode}": pods share nothing else`)
    else if (mode !== 'none' && sharedServiceOf(mode) === null)
      service.refuse(field, `must be host, none or service:NAME, got "${mode}"`)
    return []
  })
  const [hostname, domain] = [service.text('hostname'), service.text('domainname')]
  const hosts = Object.entries(service.pairs('extra_hosts', /[=:]/))
  const dns = compact({
    servers: nonEmpty(service.texts('dns')),
    search: nonEmpty(service.texts('dns_search')),
    options: nonEmpty(service.texts('dns_opt')),
  })
  const labels = Object.entries(service.pairs('labels'))
  return compact({
    labels: Object.fromEntries(labels.map(([key, value]) => [key, value ?? ''])),
    hostname: hostname === null ? null : [hostname, ...(domain === null ? [] : [domain])].join('.'),
    hostAliases: Object.fromEntries(hosts.map(([host, address]) => [host, address ?? ''])),
    dns,
    hostNamespaces: shared,
    networks: shared.includes('network') ? null : networkMode === 'none' ? [] : merged,
    stopGrace: service.text('stop_grace_period') ?? '10s',
    sysctls: service.pairs('sysctls'),
  })
}

const nonEmpty = <Item>(list: readonly Item[]): readonly Item[] | null => (list.length === 0 ? null : list)
