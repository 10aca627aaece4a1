/**
 * Fake kubelets that run no containers. They report each pod as running, a Job's pod as succeeded soon after, and
 * finish the deletion of pods.
 */
import { createInterface } from 'node:readline'
import { callApi, type ServerAccess } from './api-call.ts'
import { type Pod, runningStatus, succeededStatus } from './pod-status.ts'

/** The same capacity as the nodes of a test cluster. */
export const NODE_NAMES: readonly string[] = ['ash', 'birch', 'cedar']

const JOB_TAKES_MS = 1_000
const CAPACITY = { cpu: '4', memory: '8Gi', 'ephemeral-storage': '100Gi', pods: '110' }

/** A loopback address where nothing listens. The API server requests logs from it. */
const addressOf = (node: string): string => `127.0.0.${11 + NODE_NAMES.indexOf(node)}`

const nowText = (): string => new Date().toISOString().replace(/\.\d+/, '')

const nodeOf = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: {
    name,
    labels: {
      'beta.kubernetes.io/arch': 'amd64',
      'beta.kubernetes.io/os': 'linux',
      'kubernetes.io/arch': 'amd64',
      'kubernetes.io/hostname': name,
      'kubernetes.io/os': 'linux',
    },
  },
  status: {
    addresses: [
      { type: 'InternalIP', address: addressOf(name) },
      { type: 'Hostname', address: name },
    ],
    capacity: CAPACITY,
    allocatable: CAPACITY,
    conditions: [
      ['MemoryPressure', 'False', 'KubeletHasSufficientMemory', 'kubelet has sufficient memory available'],
      ['DiskPressure', 'False', 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'],
      ['PIDPressure', 'False', 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'],
      ['Ready', 'True', 'KubeletReady', 'kubelet is posting ready status'],
    ].map(([type, status, reason, message]) => ({
      ...{ type, status, reason, message },
      lastHeartbeatTime: nowText(),
      lastTransitionTime: nowText(),
    })),
    nodeInfo: {
      architecture: 'amd64',
      operatingSystem: 'linux',
      osImage: 'Debian GNU/Linux 12 (bookworm)',
      kernelVersion: '6.1.0',
      kubeletVersion: 'v1.32.13',
      containerRuntimeVersion: 'docker://28.0.0',
    },
  },
})

/** Resolves when the nodes are registered. They keep working until `signal` aborts. */
export const simulateNodes = async (access: ServerAccess, signal: AbortSignal): Promise<void> => {
  for (const name of NODE_NAMES) (await callApi(access, 'POST', '/api/v1/nodes', nodeOf(name))).resume()
  const watched = await callApi(access, 'GET', '/api/v1/pods?watch=true&resourceVersion=0')
  signal.addEventListener('abort', () => watched.destroy())
  let addresses = 0
  const changed = (pod: Pod): void => {
    const { metadata, spec, status } = pod
    if (spec.nodeName === undefined) return
    const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`
    const send = (method: 'PATCH' | 'DELETE', end: string, body: object): void => {
      // The pod may be gone, or the server may have stopped.
      callApi(access, method, `${path}${end}`, body).then(
        response => response.resume(),
        () => undefined,
      )
    }
    const preconditions = { uid: metadata.uid }
    const report = (reported: object) =>
      send('PATCH', '/status', { metadata: preconditions, status: reported })
    if (metadata.deletionTimestamp !== undefined) send('DELETE', '', { gracePeriodSeconds: 0, preconditions })
    else if (status.podIP === undefined) {
      addresses++
      const address = `10.244.${addresses >> 8}.${addresses & 255}`
      report(runningStatus(pod, addressOf(spec.nodeName), address, nowText()))
    } else if (status.phase === 'Running' && metadata.ownerReferences?.[0]?.kind === 'Job')
      setTimeout(() => report(succeededStatus(pod, nowText())), JOB_TAKES_MS)
  }
  createInterface({ input: watched }).on('line', line => {
    const { type, object } = JSON.parse(line) as { readonly type: string; readonly object: Pod }
    if (type === 'ADDED' || type === 'MODIFIED') changed(object)
  })
}
