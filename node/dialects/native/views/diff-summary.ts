/**
 * Summarizes the differences between two workload versions in a few words. manifest/changes.ts computes the full diff.
 */
import { type ContainerSpec, isSame, type WorkloadSpec } from '../../../../scheduler/index.ts'

const NAMES_MAX = 3

/** User-facing names for spec fields. */
const LABELS: Readonly<Record<string, string>> = {
  health: 'checks',
  extraHealth: 'checks',
  readiness: 'checks',
  startup: 'checks',
  limits: 'resources',
  place: 'placement',
  securityContext: 'security',
  stopGraceMs: 'stop grace',
  dependsOn: 'dependencies',
  dependsOnSuccess: 'dependencies',
  dependsOnOptional: 'dependencies',
  stopsWith: 'dependencies',
  templateMark: 'restart',
}

/** Fields that the generic comparison skips. `count` is among them because scaling creates no version. */
const IGNORED: ReadonlySet<string> = new Set([
  'name',
  'count',
  'pod',
  'containers',
  'imageDigest',
  'mayReachNode',
])

/**
 * Returns phrases such as `image nginx:1.27`, `variables LEVEL, PORT` or `checks`. With several containers, a phrase
 * starts with the container's name: `proxy: image envoy:2`.
 */
export const summarizeDiff = (before: WorkloadSpec, after: WorkloadSpec): readonly string[] => {
  const isAlone = before.pod.containers.length <= 1 && after.pod.containers.length <= 1
  const names = new Set([...before.pod.containers, ...after.pod.containers].map(({ name }) => name))
  const ofContainers = isAlone
    ? diffContainer(before.pod.containers[0], after.pod.containers[0])
    : [...names].flatMap(name => {
        const named = (each: ContainerSpec): boolean => each.name === name
        const words = diffContainer(before.pod.containers.find(named), after.pod.containers.find(named))
        return words.map(word => `${name}: ${word}`)
      })
  const words = [...ofContainers, ...diffFields(before.pod, after.pod), ...diffFields(before, after)]
  return [...new Set(words)]
}

const diffContainer = (
  before: ContainerSpec | undefined,
  after: ContainerSpec | undefined,
): readonly string[] => {
  if (before === undefined || after === undefined) return [before === undefined ? 'added' : 'removed']
  const { image: _image, env: _env, ...others } = after
  const { image, env, ...othersBefore } = before
  return [...diffImage(before, after), ...diffEnv(env, after.env), ...diffFields(othersBefore, others)]
}

const diffImage = (before: ContainerSpec, after: ContainerSpec): readonly string[] => {
  if (before.image !== after.image) return [after.image === null ? 'no image' : `image ${after.image}`]
  const isNewer = after.imageDigest !== undefined && before.imageDigest !== after.imageDigest
  return isNewer ? [`newer image ${after.image}`] : []
}

const diffEnv = (before: ContainerSpec['env'], after: ContainerSpec['env']): readonly string[] => {
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    name => before[name] !== after[name],
  )
  if (names.length === 0) return []
  const more = names.length - NAMES_MAX
  const shown = names.slice(0, NAMES_MAX).join(', ')
  return [`${names.length === 1 ? 'variable' : 'variables'} ${shown}${more > 0 ? ` and ${more} more` : ''}`]
}

const diffFields = (before: object, after: object): readonly string[] => {
  const [from, to] = [before, after] as readonly Readonly<Record<string, unknown>>[]
  const names = new Set([...Object.keys(before), ...Object.keys(after)])
  return [...names].filter(name => !IGNORED.has(name) && !isSame(from?.[name], to?.[name])).map(labelOf)
}

const labelOf = (name: string): string =>
  LABELS[name] ?? name.replace(/Ms$/, '').replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`)
