/**
 * Computes a pod's effective template: its revision, with the workload's current networks, and with the hostname and
 * network alias that Docker Engine gives a container. Pure.
 */
import {
  type ContainerSpec,
  namedNetworks,
  type Pod,
  type Revision,
  revisionOf,
  type State,
} from '../../../scheduler/index.ts'
import { rowId } from '../../encoding/row-id.ts'

/** The short form of a container id. Docker Engine uses it as the container's hostname and as a network alias. */
const SHORT_ID_LENGTH = 12

/** Returns null if the pod's workload was removed. */
export const revisionToRun = (
  { workloads, cluster }: Pick<State, 'workloads' | 'cluster'>,
  { id, workload: name, generation }: Pick<Pod, 'id' | 'workload' | 'generation'>,
): Revision | null => {
  const workload = workloads.get(name)
  const revision = revisionOf(workload, generation)
  if (workload === undefined || revision === null) return null
  const { pod } = revision
  const isContainer = pod.keepContainers === true
  const shortId = (isContainer ? rowId(cluster?.id ?? '', workload) : id).slice(0, SHORT_ID_LENGTH)
  const hostname = isContainer ? { hostname: pod.hostname ?? shortId } : {}
  const networks = namedNetworks(workload.spec, pod).map(network => ({
    ...network,
    aliases: [...network.aliases, shortId],
  }))
  // An empty list means that the pod has no network at all.
  const isIsolated = (workload.spec.networks ?? pod.networks)?.length === 0
  const { networks: _, ...others } = pod
  const joined = networks.length > 0 || isIsolated ? { networks } : {}
  return { ...revision, pod: { ...others, ...hostname, ...joined } }
}

/** Returns undefined if the template has no such container. */
export const containerIn = (revision: Revision | null, name: string): ContainerSpec | undefined =>
  revision?.pod.containers.find(spec => spec.name === name)
