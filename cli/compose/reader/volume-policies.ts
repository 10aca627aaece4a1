/**
 * Translates the `x-tutti` of top-level volumes, which holds their backup and replication policy. Each policy goes on
 * one mount of one service, so that it has a single source in the cluster.
 */
import { formatVolumePolicy, parseVolumePolicy } from '../../../node/api/manifests/volume-policy.ts'
import type { VolumePolicy } from '../../../scheduler/index.ts'
import type { FormContainer, FormMount, FormWorkload } from '../workload-form.ts'
import { containerNameOf } from './shared-pods.ts'
import { isTree, type Notes, type Path, type Tree } from './values.ts'

type User = { readonly workload: FormWorkload; readonly container: FormContainer; readonly mount: FormMount }

/** `names` maps each volume's key in the Compose file to its name in the cluster. */
export const withVolumePolicies = (
  workloads: readonly FormWorkload[],
  { volumes, names }: { readonly volumes: unknown; readonly names: ReadonlyMap<string, string> },
  notes: Notes,
): readonly FormWorkload[] => {
  const added = new Map<FormMount, Tree>()
  for (const [key, volume] of Object.entries(isTree(volumes) ? volumes : {})) {
    if (!isTree(volume) || volume['x-tutti'] == null) continue
    const path = ['volumes', key, 'x-tutti']
    const policy = readPolicy(volume, path, notes)
    if (policy === null) continue
    const user = chooseUser(listUsers(workloads, names.get(key)), policy, path, notes)
    if (user === null) continue
    const { backup } = policy
    const hooks = backup && hasHooks(policy) ? { backup: { ...backup, container: user.container.name } } : {}
    added.set(user.mount, formatVolumePolicy({ ...policy, ...hooks }))
  }
  if (added.size === 0) return workloads
  const withPolicies = (container: FormContainer): FormContainer =>
    container.mounts === undefined
      ? container
      : { ...container, mounts: container.mounts.map(mount => ({ ...mount, ...added.get(mount) })) }
  return workloads.map(workload => ({
    ...workload,
    pod: { ...workload.pod, containers: workload.pod.containers.map(withPolicies) },
  }))
}

const readPolicy = (volume: Tree, path: Path, notes: Notes): VolumePolicy | null => {
  const parsed = parseVolumePolicy(volume['x-tutti'])
  if (!parsed.ok) {
    for (const issue of parsed.issues) notes.refuse([...path, ...issue.path], issue.message)
    return null
  }
  const hasOptions = isTree(volume.driver_opts) && Object.keys(volume.driver_opts).length > 0
  if (parsed.policy === null || (!hasOptions && (volume.driver ?? 'local') === 'local')) return parsed.policy
  notes.refuse(
    path,
    'cannot be combined with driver or driver_opts: Tutti copies only volumes on the disks of nodes',
  )
  return null
}

const hasHooks = ({ backup }: VolumePolicy): boolean => (backup?.before ?? backup?.after) !== undefined

/** Sorted by name, so that reordering the services does not move a policy. */
const listUsers = (workloads: readonly FormWorkload[], volume: string | undefined): readonly User[] =>
  workloads
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(workload =>
      workload.pod.containers.flatMap(container =>
        (container.mounts ?? []).flatMap(mount =>
          mount.volume === volume ? { workload, container, mount } : [],
        ),
      ),
    )

/** A service that shares another's network is a further container in that service's pod. */
const isService = ({ workload, container }: User, service: string): boolean =>
  container === workload.pod.containers[0]
    ? workload.name.endsWith(`/${service}`)
    : container.name === containerNameOf(service)

/** Prefers a service that writes the volume. In a Compose file, `container` names the service that runs the hooks. */
const chooseUser = (users: readonly User[], policy: VolumePolicy, path: Path, notes: Notes): User | null => {
  const service = policy.backup?.container
  const writers = users.filter(({ mount }) => mount.readOnly !== true)
  const preferred = writers.length > 0 ? writers : users
  const candidates = service === undefined ? preferred : users.filter(user => isService(user, service))
  const [first = null] = candidates
  if (users.length === 0) notes.warn(path, 'has no effect: no active service mounts the volume')
  else if (first === null)
    notes.refuse(
      [...path, 'backup', 'container'],
      `must be a service that mounts the volume, got "${service}"`,
    )
  else if (hasHooks(policy) && candidates.some(({ container }) => container !== first.container))
    notes.refuse(
      [...path, 'backup'],
      'needs container: the service that runs before and after, because several mount the volume',
    )
  return first
}
