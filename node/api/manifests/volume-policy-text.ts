/**
 * A volume's policy as flat strings: the annotations of a Kubernetes claim, and the flags of `tutti volume set`. Both
 * become the fields that `parseVolumePolicy` reads. Pure.
 */
import { isSame, type VolumePolicy } from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { isMap, type Json, type JsonMap } from './json.ts'
import { nearest } from './nearest.ts'
import { formatVolumePolicy, type ParsedPolicy, parseVolumePolicy } from './volume-policy.ts'

type Strings = Readonly<Record<string, string>>

/** The annotation of each field. */
const ANNOTATIONS: Strings = {
  replicas: 'tutti/replicas',
  maxDataLoss: 'tutti/max-data-loss',
  copyEvery: 'tutti/copy-every',
  'backup.schedule': 'tutti/backup',
  'backup.timeZone': 'tutti/backup-time-zone',
  'backup.keep': 'tutti/backup-keep',
  'backup.target': 'tutti/backup-target',
  'backup.before': 'tutti/backup-before',
  'backup.after': 'tutti/backup-after',
  'backup.container': 'tutti/backup-container',
  'backup.pause': 'tutti/backup-pause',
}
const KEYS = Object.values(ANNOTATIONS)

/** Reads `daily=7,weekly=4` as a map, and a hook in JSON as a list. The policy's parser rejects anything malformed. */
const parseText = (path: string, text: string): Json => {
  if (path === 'backup.keep' && text.includes('='))
    return Object.fromEntries(
      text.split(',').map(pair => {
        const [period = '', count = ''] = pair.split(/=(.*)/s)
        return [period.trim(), count.trim()]
      }),
    )
  if ((path !== 'backup.before' && path !== 'backup.after') || !/^\s*\[\s*"/.test(text)) return text
  try {
    return JSON.parse(text) as Json
  } catch {
    return []
  }
}

/** Nests strings that are keyed by paths such as `backup.keep`. Null stays null. */
export const nestPolicyFields = (texts: Readonly<Record<string, string | null>>): JsonMap => {
  const fields: Record<string, Json> = {}
  const backup: Record<string, Json> = {}
  for (const [path, text] of Object.entries(texts)) {
    const [outer = '', inner] = path.split('.')
    const value = text === null ? null : parseText(path, text)
    if (inner === undefined) fields[outer] = value
    else backup[inner] = value
  }
  return Object.keys(backup).length === 0 ? fields : { ...fields, backup }
}

export const withoutPolicyAnnotations = (annotations: Strings): Strings =>
  Object.fromEntries(Object.entries(annotations).filter(([key]) => !KEYS.includes(key)))

const parseAnnotations = (annotations: Strings): ParsedPolicy => {
  const texts = Object.entries(ANNOTATIONS).flatMap(([path, key]) =>
    annotations[key] === undefined ? [] : [[path, annotations[key]] as const],
  )
  return parseVolumePolicy(nestPolicyFields(Object.fromEntries(texts)))
}

/** `where` is the path of the annotations. Throws E_INVALID, also for a misspelt annotation. */
export const readPolicyAnnotations = (annotations: Strings, where: string): VolumePolicy | null => {
  for (const key of Object.keys(annotations)) {
    if (!key.startsWith('tutti/') || KEYS.includes(key)) continue
    const guess = nearest(key, KEYS)
    if (guess !== null || key.startsWith('tutti/backup'))
      throw invalid({
        message: `${where}[${key}]: is not a known annotation${guess === null ? '' : ` — did you mean "${guess}"?`}`,
        try: 'tutti help volumes',
      })
  }
  const parsed = parseAnnotations(annotations)
  if (parsed.ok) return parsed.policy
  const lines = parsed.issues.map(
    ({ path, message }) =>
      `${where}[${ANNOTATIONS[path.slice(0, 2).join('.')]}]: ${[...path.slice(2), message].join(' ')}`,
  )
  throw invalid({ message: lines.join('\n'), try: 'tutti help volumes' })
}

const formatText = (value: unknown): string => {
  if (Array.isArray(value)) return JSON.stringify(value)
  if (!isMap(value)) return String(value)
  return Object.entries(value)
    .map(([period, count]) => `${period}=${count}`)
    .sort()
    .join(',')
}

export const writePolicyAnnotations = (policy: VolumePolicy): Strings => {
  const fields = formatVolumePolicy(policy)
  const backup: Readonly<Record<string, unknown>> = policy.backup ?? {}
  return Object.fromEntries(
    Object.entries(ANNOTATIONS).flatMap(([path, key]) => {
      const [outer = '', inner] = path.split('.')
      const value = inner === undefined ? fields[outer] : backup[inner]
      return value === undefined ? [] : [[key, formatText(value)]]
    }),
  )
}

/** Returns a claim's metadata with annotations that state `policy`. The client's spelling stays while it is true. */
export const withPolicyAnnotations = <Metadata extends { readonly annotations?: Strings }>(
  metadata: Metadata,
  policy: VolumePolicy | undefined,
): Omit<Metadata, 'annotations'> & { readonly annotations?: Strings } => {
  const { annotations: written = {}, ...others } = metadata
  const parsed = parseAnnotations(written)
  if (parsed.ok && isSame(parsed.policy, policy ?? null)) return metadata
  const annotations = { ...withoutPolicyAnnotations(written), ...writePolicyAnnotations(policy ?? {}) }
  return Object.keys(annotations).length === 0 ? others : { ...others, annotations }
}
