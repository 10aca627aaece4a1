/** Builds the status that a kubelet reports for a healthy or succeeded pod. */
import { createHash } from 'node:crypto'

export type Pod = {
  readonly metadata: {
    readonly name: string
    readonly namespace: string
    readonly uid: string
    readonly deletionTimestamp?: string
    readonly ownerReferences?: readonly { readonly kind: string }[]
  }
  readonly spec: {
    readonly nodeName?: string
    readonly containers: readonly Container[]
    readonly initContainers?: readonly Container[]
  }
  readonly status: { readonly phase?: string; readonly podIP?: string; readonly startTime?: string }
}

type Container = { readonly name: string; readonly image: string; readonly restartPolicy?: string }

type Condition = readonly [type: string, status: boolean, reason?: string]

const hash = (text: string): string => createHash('sha256').update(text).digest('hex')

const conditionsOf = (nowText: string, conditions: readonly Condition[]) =>
  conditions.map(([type, status, reason]) => ({
    type,
    status: status ? 'True' : 'False',
    ...(reason === undefined ? {} : { reason }),
    lastProbeTime: null,
    lastTransitionTime: nowText,
  }))

const containerStatus = (
  pod: Pod,
  { name, image }: Container,
  state: 'running' | 'ended',
  nowText: string,
) => {
  const containerID = `docker://${hash(`${pod.metadata.uid} ${name}`)}`
  const startedAt = pod.status.startTime ?? nowText
  const ended = { exitCode: 0, reason: 'Completed', startedAt, finishedAt: nowText, containerID }
  return {
    name,
    image,
    imageID: `docker-pullable://${image.split(':')[0]}@sha256:${hash(image)}`,
    containerID,
    restartCount: 0,
    lastState: {},
    started: state === 'running',
    state: state === 'running' ? { running: { startedAt } } : { terminated: ended },
  }
}

/** `address` is the pod's IP address. */
export const runningStatus = (pod: Pod, nodeAddress: string, address: string, nowText: string) => {
  const { containers, initContainers = [] } = pod.spec
  const stateOf = ({ restartPolicy }: Container) => (restartPolicy === 'Always' ? 'running' : 'ended')
  const first = initContainers.map(each => ({
    ...containerStatus(pod, each, stateOf(each), nowText),
    ready: true,
  }))
  return {
    phase: 'Running',
    startTime: nowText,
    hostIP: nodeAddress,
    hostIPs: [{ ip: nodeAddress }],
    podIP: address,
    podIPs: [{ ip: address }],
    conditions: conditionsOf(nowText, [
      ['PodReadyToStartContainers', true],
      ['Initialized', true],
      ['Ready', true],
      ['ContainersReady', true],
      ['PodScheduled', true],
    ]),
    ...(first.length === 0 ? {} : { initContainerStatuses: first }),
    containerStatuses: containers.map(each => ({
      ...containerStatus(pod, each, 'running', nowText),
      ready: true,
    })),
  }
}

export const succeededStatus = (pod: Pod, nowText: string) => ({
  phase: 'Succeeded',
  conditions: conditionsOf(nowText, [
    ['PodReadyToStartContainers', false],
    ['Initialized', true, 'PodCompleted'],
    ['Ready', false, 'PodCompleted'],
    ['ContainersReady', false, 'PodCompleted'],
    ['PodScheduled', true],
  ]),
  containerStatuses: pod.spec.containers.map(each => ({
    ...containerStatus(pod, each, 'ended', nowText),
    ready: false,
  })),
})
