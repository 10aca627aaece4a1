/** Events about containers that cannot start, and about checks that fail. Pure. */
import type { ContainerStatus, Pod, Trouble } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { textOf, troubleOf } from '../pods/view/trouble.ts'
import { backOff, type Line, type PodStep, type Reference, warning } from './event.ts'

const PROBES = { startup: 'Startup', health: 'Liveness', readiness: 'Readiness' } as const

/** They end a start, which is tried again. The next attempt may put it in other words. */
const ENDS_START: ReadonlySet<Trouble['type']> = new Set([
  'image-name',
  'image-never',
  'image',
  'command',
  'creation',
])

/** The count of failures grows, and is no news. */
const isNews = (former: Trouble | undefined, trouble: Trouble): boolean => {
  const plain = (one: Trouble): string => JSON.stringify(one).replace(/ \(\d+ times\)/, '')
  if (former?.type !== trouble.type) return true
  return !ENDS_START.has(trouble.type) && plain(former) !== plain(trouble)
}

const isMissingFile = (trouble: Trouble): boolean => trouble.type === 'config' && trouble.isFile === true

const refused = (trouble: Trouble, { image }: ContainerStatus, namespace: string): readonly Line[] => {
  const text = textOf(trouble, namespace)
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

/** One event stands for all further attempts. */
const triedAgain = (
  about: Reference,
  trouble: Trouble,
  { name, image }: ContainerStatus,
  { failures = 0, createdAtMs }: Pod,
): readonly Line[] => {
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

export const troublesOf = (
  about: Reference,
  { before, after, present }: PodStep,
  container: ContainerStatus,
): readonly Line[] => {
  const old = before.containers.find(({ name }) => name === container.name)
  const [former, trouble] = [old && troubleOf(old, before), troubleOf(container, after)]
  const hasFailedCheck = former?.type === 'health' || former?.type === 'startup'
  const hasEnded = old?.state === 'running' && container.state !== 'running'
  if (hasFailedCheck && hasEnded && after.desired === 'running') {
    const probe = PROBES[former.type].toLowerCase()
    const message = `Container ${container.name} failed ${probe} probe, will be restarted`
    return [{ reason: 'Killing', message }]
  }
  if (trouble === undefined) return []
  const [failures, last] = [after.failures ?? 0, present?.failures ?? 0]
  const isRepeated = failures > Math.max(1, before.failures ?? 0) && last <= failures
  return [
    ...(isNews(former, trouble) ? refused(trouble, container, about.namespace) : []),
    ...(isRepeated && container.state !== 'running' ? triedAgain(about, trouble, container, after) : []),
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

/** Files that are missing, which the pod tells of. `specOf`: its `spec`. */
export const missingFilesOf = (
  { before, after }: PodStep,
  namespace: string,
  specOf: () => JsonMap,
): readonly Line[] => {
  const filesOf = ({ containers }: Pod): ReadonlyMap<string, string> =>
    new Map(
      containers.flatMap(({ trouble }) =>
        trouble?.type === 'config' && trouble.isFile ? [[textOf(trouble, namespace), trouble.config]] : [],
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
