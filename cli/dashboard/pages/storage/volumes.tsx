/** The Volumes page: each volume with its node, its size, its backup, its standby copies and the workloads that mount it. */
import { computed } from '@preact/signals'
import type { VolumeView, WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { bareName, inNamespace, namespaceOf } from '../../../../scheduler/names/namespace.ts'
import { bytes } from '../../../output/time.ts'
import { formatBackup, formatCopies, formatNotes } from '../../../output/volume-protection.ts'
import { isNamespaceScoped } from '../../api/caller.ts'
import { workloads } from '../../api/cluster.ts'
import { NodeLink, State } from '../../parts/inline.tsx'
import { ListPage } from './list-page.tsx'

const withoutSlot = (name: string): string => name.replace(/\.\d+$/, '')

/** Returns the volumes in a workload's spec. A per-slot volume is listed once, as `data-db.` for `data-db.1`. */
const listMounted = ({ name, spec }: WorkloadView): readonly string[] =>
  spec.pod.containers
    .flatMap(({ mounts = [] }) => mounts)
    .flatMap(({ source }) => {
      if (!('volume' in source)) return []
      const volume = inNamespace(source.namespace ?? namespaceOf(name), source.volume)
      return source.perSlot ? `${volume}-${bareName(name)}.` : volume
    })

/** The API lists only live pods, but the volume of a stopped workload is still needed. */
const mountsByVolume = computed(() =>
  Map.groupBy(
    workloads.value.flatMap(workload =>
      listMounted(workload).map(volume => ({ volume, user: workload.name })),
    ),
    ({ volume }) => volume,
  ),
)

const findUsers = ({ name, users }: VolumeView): readonly string[] => {
  const mounts = [name, `${withoutSlot(name)}.`].flatMap(key => mountsByVolume.value.get(key) ?? [])
  return [...new Set([...mounts.map(({ user }) => user), ...users.map(withoutSlot)])].sort()
}

const VolumeState = ({ volume: { movingTo, users, pending } }: { readonly volume: VolumeView }) => {
  if (pending !== null)
    return (
      <State
        word={pending.type === 'promote' ? 'promoting a copy' : 'restoring'}
        tone={pending.error === null ? 'busy' : 'bad'}
      />
    )
  if (movingTo !== null) return <State word={`moving to ${movingTo}`} tone="busy" />
  return users.length > 0 ? <State word="mounted" tone="good" /> : <State word="not mounted" tone="idle" />
}

const Backup = ({ volume }: { readonly volume: VolumeView }) => {
  const { backup } = volume
  if (backup === null) return <span class="dim">none</span>
  const tone = backup.failure !== null || backup.isOverdue ? 'bad' : backup.at === null ? 'idle' : 'good'
  return (
    <span title={backup.failure ?? undefined}>
      <State word={formatBackup(volume) ?? ''} tone={tone} />
    </span>
  )
}

const Copies = ({ volume }: { readonly volume: VolumeView }) => {
  const { copies, isStale, standbyProblem } = volume
  const word = formatCopies(volume)
  if (word === null) return <span class="dim">none</span>
  const problems = [standbyProblem, ...copies.map(({ error }) => error)].filter(text => text !== null)
  const isComplete = copies.length > 0 && copies.every(({ asOf }) => asOf !== null)
  return (
    <span title={problems.join('; ') || undefined}>
      <State word={word} tone={isStale || problems.length > 0 ? 'bad' : isComplete ? 'good' : 'busy'} />
    </span>
  )
}

export const Volumes = () => (
  <ListPage<VolumeView>
    title="Volumes"
    path="volumes"
    intro="A volume is on the disk of a node, and outlives the workloads that mount it."
    empty={
      <>
        No volume yet. Create one: <code>tutti volume create data</code>
      </>
    }
    usersOf={findUsers}
    columns={[
      { title: 'Volume', cell: ({ name }) => <span class="text">{name}</span> },
      { title: 'State', cell: volume => <VolumeState volume={volume} /> },
      {
        title: 'Node',
        cell: ({ node }) => (node === null || isNamespaceScoped.value ? node : <NodeLink name={node} />),
      },
      { title: 'Shared', cell: ({ shared }) => shared && 'yes' },
      { title: 'Size', cell: volume => volume.bytes !== null && bytes(volume.bytes), isNumber: true },
    ]}
    lastColumns={[
      { title: 'Last backup', cell: volume => <Backup volume={volume} /> },
      { title: 'Standby copies', cell: volume => <Copies volume={volume} /> },
      { title: 'Notes', cell: formatNotes },
    ]}
  />
)
