/**
 * Implements `network_mode: service:NAME`. Only containers of one pod share a network namespace, so such a service (a
 * member) becomes a container in the pod of the named service (the owner). Pure.
 */
import { emptyDirName } from '../../../node/api/manifests/docker-flags.ts'
import { isSame } from '../../../scheduler/index.ts'
import type { FormContainer, FormWorkload } from '../workload-form.ts'
import { compact, isTree, type Notes, some, type Tree } from './values.ts'

/** Fields that only the owner of a network namespace may set. Docker also rejects them with a shared network. */
const OWNER_FIELDS = [
  'ports',
  'expose',
  'networks',
  'hostname',
  'dns',
  'dns_search',
  'dns_opt',
  'extra_hosts',
]
/**
 * Startup probe for an owner whose health a member waits for. The owner is restarted if it is not healthy after about
 * 30 minutes.
 */
const STARTUP = { interval: '2s', startPeriod: '30m', threshold: 3 }

type Services = ReadonlyMap<string, Tree>

export const sharedServiceOf = (mode: unknown): string | null =>
  typeof mode === 'string' && mode.startsWith('service:') ? mode.slice('service:'.length) : null

export const containerNameOf = (service: string): string =>
  emptyDirName(service).replace(/^main$/, 'main-service')

/** Maps each member to its owner, following chains of `service:` references. */
const findOwners = (services: Services, notes: Notes): ReadonlyMap<string, string> => {
  const owners = new Map<string, string>()
  for (const name of services.keys()) {
    const chain = [name]
    let next = sharedServiceOf(services.get(name)?.network_mode)
    for (; next !== null && services.has(next) && !chain.includes(next); ) {
      chain.push(next)
      next = sharedServiceOf(services.get(next)?.network_mode)
    }
    if (next !== null) {
      const why = services.has(next)
        ? 'which forms a cycle'
        : 'which is not a service in the file, or is in an inactive profile'
      notes.refuse(['services', name, 'network_mode'], `names ${next}, ${why}`)
    } else if (chain.length > 1) owners.set(name, chain.at(-1) ?? name)
  }
  return owners
}

type Member = { readonly name: string; readonly tree: Tree; readonly workload: FormWorkload }

const listOf = (value: unknown): readonly string[] => (Array.isArray(value) ? value : [])

const conditionOf = ({ depends_on: all }: Tree, service: string): unknown => {
  const settings = isTree(all) ? all[service] : null
  return isTree(settings) ? settings.condition : null
}

const validateMember = (
  { name, tree, workload }: Member,
  owner: FormWorkload,
  ownerName: string,
  notes: Notes,
): void => {
  const at = (field: string) => ['services', name, field]
  for (const field of OWNER_FIELDS)
    if (tree[field] != null)
      notes.refuse(at(field), `cannot be combined with network_mode: move it to ${ownerName}`)
  const why = `the service is a container in the pod of ${ownerName}`
  if (listOf(workload.pod.hostNamespaces).some(each => !listOf(owner.pod.hostNamespaces).includes(each)))
    notes.refuse(at('network_mode'), `needs the same pid, ipc, uts and userns_mode as ${ownerName}: ${why}`)
  if (['kind', 'count', 'place'].some(field => field in workload && !isSame(workload[field], owner[field])))
    notes.refuse(at('deploy'), `must have the mode, replicas and placement of ${ownerName}, or none: ${why}`)
  if (tree.restart != null && !isSame(workload.restart, owner.restart))
    notes.warn(at('restart'), `has no effect: ${why}`)
}

const joinMember = (owner: FormWorkload, ownerName: string, member: Member, notes: Notes): FormWorkload => {
  validateMember(member, owner, ownerName, notes)
  const { name, tree, workload } = member
  const [main, ...others] = owner.pod.containers as readonly [FormContainer, ...FormContainer[]]
  const awaitsHealth = conditionOf(tree, ownerName) === 'service_healthy'
  const health = isTree(main.health) ? main.health : null
  if (awaitsHealth && health === null)
    notes.warn(
      ['services', name, 'depends_on', ownerName, 'condition'],
      `has no effect: both start together, unless ${ownerName} has a healthcheck with a test in this file`,
    )
  const first =
    awaitsHealth && health !== null
      ? { ...main, role: 'sidecar', startup: { ...STARTUP, exec: health.exec, timeout: health.timeout } }
      : main
  const portsOf = ({ ports = [] }: FormContainer) => ports as readonly Tree[]
  const taken = new Set(owner.pod.containers.flatMap(portsOf).map(port => port.container))
  const added = workload.pod.containers.map(container => ({
    ...container,
    name: containerNameOf(name),
    // Containers of a pod share emptyDirs with the same name, so rename them to give each service its own tmpfs.
    mounts: (container.mounts ?? []).map((mount, at) =>
      mount.emptyDir === undefined ? mount : { ...mount, emptyDir: `tmpfs.${others.length + 1}.${at}` },
    ),
    ports: portsOf(container).filter(port => !taken.has(port.container)),
  }))
  const merge = (field: string): Tree | null =>
    some({ ...(workload.pod[field] as Tree), ...(owner.pod[field] as Tree) })
  return {
    ...owner,
    labels: { ...workload.labels, ...owner.labels },
    ...(workload.sites === undefined ? {} : { sites: [owner.sites ?? [], workload.sites].flat() }),
    dependsOn: [...listOf(owner.dependsOn), ...listOf(workload.dependsOn)],
    dependsOnSuccess: [...listOf(owner.dependsOnSuccess), ...listOf(workload.dependsOnSuccess)],
    pod: {
      ...owner.pod,
      ...compact({ labels: merge('labels'), sysctls: merge('sysctls') }),
      containers: [first, ...others, ...added],
    },
  }
}

/** Merges the workload of each member into its owner's. `workloads` and `services` are both keyed by service name. */
export const joinSharedPods = (
  workloads: ReadonlyMap<string, FormWorkload>,
  services: Services,
  notes: Notes,
): readonly FormWorkload[] => {
  const owners = findOwners(services, notes)
  if (owners.size === 0) return [...workloads.values()]
  const joined = new Map([...workloads].filter(([name]) => !owners.has(name)))
  for (const [name, ownerName] of owners) {
    const [owner, workload] = [joined.get(ownerName), workloads.get(name)]
    if (owner !== undefined && workload !== undefined)
      joined.set(
        ownerName,
        joinMember(owner, ownerName, { name, tree: services.get(name) ?? {}, workload }, notes),
      )
  }
  const sharing = new Set([...owners.keys(), ...owners.values()])
  return [...joined].map(([name, workload]) => {
    for (const awaited of listOf(workload.dependsOnSuccess).filter(each => sharing.has(each)))
      notes.refuse(
        ['services', name, 'depends_on'],
        `cannot wait for the completion of ${awaited}, which shares a pod with another service`,
      )
    const dependsOn = new Set(listOf(workload.dependsOn).map(each => owners.get(each) ?? each))
    dependsOn.delete(name)
    return { ...workload, dependsOn: [...dependsOn] }
  })
}
