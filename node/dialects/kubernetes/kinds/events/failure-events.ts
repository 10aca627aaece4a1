/**
 * Events about containers that cannot start, and about failed probes. A `WaitReason` is the reason that a node reports for
 * either. Pure.
 */
import type { ContainerStatus, Pod, WaitReason } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { causeOf, formatCause } from '../pods/view/waiting-reason.ts'
import { backOff, type EventText, type PodStep, type Reference, warning } from './event.ts'

const PROBES = { startup: 'Startup', health: 'Liveness', readiness: 'Readiness' } as const

/**
 * Failures that abort a container start, which is then retried. A retry may report the same failure with another
 * message.
 */
const START_FAILURES: ReadonlySet<WaitReason['type']> = new Set([
  'image-name',
  'image-never',
  'image',
  'command',
  'creation',
])

/** Whether a failure differs from the previous one. A higher repeat count in its message is not a difference. */
const isNewFailure = (previous: WaitReason | undefined, trouble: WaitReason): boolean => {
  const plain = (one: WaitReason): string => JSON.stringify(one).replace(/ \(\d+ times\)/, '')
  if (previous?.type !== trouble.type) return true
  return !START_FAILURES.has(trouble.type) && plain(previous) !== plain(trouble)
}

const isMissingFile = (trouble: WaitReason): boolean => trouble.type === 'config' && trouble.isFile === true

const failureEvents = (
  trouble: WaitReason,
  { image }: ContainerStatus,
  namespace: string,
): readonly EventText[] => {
  const text = formatCause(trouble, namespace)
  switch (trouble.type) {
    case 'startup':
    case 'health':
    case 'readiness':
      return [warning('Unhealthy', `${PROBES[trouble.type]} probe failed: ${text}`)]
    case 'image-name':
      return [
        warning('InspectFailed', `Failed to apply default image tag "${image}": ${text}`),
        warning('Failed', 'Error: InvalidImageName'),
      ]
    case 'image-never':
      return [
        warning('ErrImageNeverPull', `Container image "${image}" is not present with pull policy of Never`),
        warning('Failed', 'Error: ErrImageNeverPull'),
      ]
    case 'image':
      return [
        warning('Failed', `Failed to pull image "${image}": ${text}`),
        warning('Failed', 'Error: ErrImagePull'),
      ]
    default:
      return isMissingFile(trouble) ? [] : [warning('Failed', `Error: ${text}`)]
  }
}

/** The back-off events for a retried start. One event with a count covers all retries. */
const backOffEvents = (
  about: Reference,
  trouble: WaitReason,
  { name, image }: ContainerStatus,
  { failures = 0, createdAtMs }: Pod,
): readonly EventText[] => {
  const repeated = { count: failures - 1, sinceMs: createdAtMs }
  if (trouble.type === 'image')
    return [
      { reason: 'BackOff', message: `Back-off pulling image "${image}"`, repeated },
      { ...warning('Failed', 'Error: ImagePullBackOff'), repeated },
    ]
  return trouble.type === 'command' || trouble.type === 'creation'
    ? [{ ...backOff(about, name), repeated }]
    : []
}

export const waitingEvents = (
  about: Reference,
  { before, after, current }: PodStep,
  container: ContainerStatus,
): readonly EventText[] => {
  const old = before.containers.find(({ name }) => name === container.name)
  const [previous, trouble] = [old && causeOf(old, before), causeOf(container, after)]
  const hasFailedCheck = previous?.type === 'health' || previous?.type === 'startup'
  const hasEnded = old?.state === 'running' && container.state !== 'running'
  if (hasFailedCheck && hasEnded && after.desired === 'running') {
    const probe = PROBES[previous.type].toLowerCase()
    const message = `Container ${container.name} failed ${probe} probe, will be restarted`
    return [{ reason: 'Killing', message }]
  }
  if (trouble === undefined) return []
  const [failures, last] = [after.failures ?? 0, current?.failures ?? 0]
  const isRepeated = failures > Math.max(1, before.failures ?? 0) && last <= failures
  return [
    ...(isNewFailure(previous, trouble) ? failureEvents(trouble, container, about.namespace) : []),
    ...(isRepeated && container.state !== 'running' ? backOffEvents(about, trouble, container, after) : []),
  ]
}

type Source = { readonly name?: string; readonly secretName?: string }
type Volume = { readonly name: string } & Readonly<Record<'configMap' | 'secret', Source | undefined>> & {
    readonly projected?: { readonly sources?: readonly Omit<Volume, 'name'>[] }
  }

const nameOfVolume = ({ volumes = [] }: JsonMap, config: string): string => {
  const isFrom = ({ configMap, secret, projected }: Omit<Volume, 'name'>): boolean =>
    configMap?.name === config ||
    (secret?.secretName ?? secret?.name) === config ||
    projected?.sources?.some(isFrom) === true
  return (volumes as unknown as readonly Volume[]).find(isFrom)?.name ?? config
}

/**
 * FailedMount events for ConfigMap and Secret volumes that the pod newly reports as missing. `specOf` returns the pod's
 * `spec`.
 */
export const mountEvents = (
  { before, after }: PodStep,
  namespace: string,
  specOf: () => JsonMap,
): readonly EventText[] => {
  const filesOf = ({ containers }: Pod): ReadonlyMap<string, string> =>
    new Map(
      containers.flatMap(({ trouble }) =>
        trouble?.type === 'config' && trouble.isFile
          ? [[formatCause(trouble, namespace), trouble.config]]
          : [],
      ),
    )
  const known = filesOf(before)
  return [...filesOf(after)]
    .filter(([text]) => !known.has(text))
    .map(([text, config]) =>
      warning(
        'FailedMount',
        `MountVolume.SetUp failed for volume "${nameOfVolume(specOf(), config)}" : ${text}`,
      ),
    )
}
