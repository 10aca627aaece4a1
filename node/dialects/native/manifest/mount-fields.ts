/**
 * The workload file fields for mounts and `envFrom`. In a file, a mount's source fields are inline next to `path`; a
 * spec nests them in `source`.
 */
import * as z from 'zod'
import type { EnvSource, FileSource, MountSource } from '../../../../scheduler/index.ts'
import { parseMount } from '../../../api/manifests/docker-flags.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { parseMemory } from '../../../api/manifests/quantities.ts'
import { POLICY_FIELDS, parseVolumePolicy } from '../../../api/manifests/volume-policy.ts'
import { as, flag, loose, matching, namesOf, read, shorthand } from './readers.ts'
import { type MountWithPolicy, policyShape } from './volume-policy-fields.ts'

const FILES_MAX = 253
const SOURCES_MAX = 1000
const inContainer = matching(/^\/[^\0]{0,1023}$/, 'a path that begins with /')
/** A host process may use a path that is relative to the pod's working directory. Spec validation checks that. */
const mountPath = matching(/^[^\0]{1,1024}$/, 'a path')
/** The name of a volume or config, optionally with a namespace. */
const objectName = matching(/^[A-Za-z0-9][\w.:@/-]{0,316}$/, 'a name of letters, digits and _ . -')
const configKind = z.enum(['config', 'secret'])
const podInfoName = matching(/^\S{1,600}$/, 'pod info such as pod.name or node.address')

/**
 * Octal digits in a string, as for `chmod`. A JSON number is rejected, because it could be meant as octal or decimal.
 */
export const mode = as(
  'word',
  read<number>(value => {
    const digits = typeof value === 'string' ? /^(?:0o?)?([0-7]{3,4})$/.exec(value)?.[1] : undefined
    return digits === undefined
      ? { ok: false, message: 'must be permissions in quotes, such as "0444"' }
      : { ok: true, value: Number.parseInt(digits, 8) }
  }),
)

/** The fields of one file source. A projected mount combines several sources in one directory. */
const fileSourceShape = {
  /** The config or secret whose keys become files. */
  config: objectName.optional(),
  /** Matches only a config, or only a secret. */
  kind: configKind.optional(),
  /** The keys to mount, with their file names. Default: all keys. */
  keys: namesOf(/^[\w.-]{1,253}$/, 'a key of a config').optional(),
  /** The permissions of the files, such as `"0400"`. */
  mode: mode.optional(),
  /** The owner of the files. */
  user: loose.optional(),
  /** If true, a missing config or key is skipped. */
  optional: flag,
  /** File names and the pod fields that they contain, such as `{ name: pod.name }`. */
  podInfo: z.record(z.string().max(FILES_MAX), podInfoName).optional(),
  /** With `podInfo`, further files with literal content. */
  texts: z.record(z.string().max(FILES_MAX), z.string()).optional(),
}
const fileSource = z
  .preprocess(
    value => (typeof value === 'string' ? { config: value } : value),
    z.strictObject(fileSourceShape),
  )
  .transform((fields, context): FileSource => {
    const message = validateSource(fields, ['config', 'podInfo'])
    if (message === null) return filesOf(fields)
    context.addIssue({ code: 'custom', message })
    return z.NEVER
  })

const mountShape = {
  /** The mount point in the container. */
  path: mountPath,
  /** The name of a volume, which outlives the pod. */
  volume: objectName.optional(),
  /** If true, each pod gets its own volume. */
  perSlot: flag,
  /** An NFS export to mount in place of the volume, such as `server:/path`. */
  nfs: loose.optional(),
  ...policyShape,
  /** The name of a directory that the containers share. It is removed with the pod. */
  emptyDir: matching(/^[\w.-]{1,63}$/, 'a name of letters, digits and dashes').optional(),
  /** Keeps the `emptyDir` in memory, with this size. */
  memory: read(parseMemory).optional(),
  /** Mount options of an `emptyDir` in memory, such as `noexec`. */
  options: z.array(loose).min(1).optional(),
  /** A path on the node. */
  hostPath: inContainer.optional(),
  /** Creates a missing `hostPath` as a file or directory. */
  create: z.enum(['file', 'directory']).optional(),
  ...fileSourceShape,
  /** The files of several configs and `podInfo` in one directory. */
  projected: z.array(fileSource).min(1).max(SOURCES_MAX).optional(),
  /** Mounts only this part of the source. */
  subPath: loose.optional(),
  /** If true, the container cannot write to the mount. */
  readOnly: flag,
  /** The mount propagation. */
  propagation: z.enum(['host-to-container', 'bidirectional']).optional(),
}
type Fields = z.infer<z.ZodObject<typeof mountShape>>
type FileFields = z.infer<z.ZodObject<typeof fileSourceShape>>

/** The options that each type of source accepts. */
const SOURCES = {
  volume: ['perSlot', 'nfs', ...POLICY_FIELDS],
  emptyDir: ['memory', 'options'],
  hostPath: ['create'],
  config: ['kind', 'keys', 'mode', 'user', 'optional'],
  podInfo: ['texts'],
  projected: [],
} as const satisfies Partial<Record<keyof Fields, readonly (keyof Fields)[]>>
type SourceName = keyof typeof SOURCES
const SOURCE_NAMES = Object.keys(SOURCES) as readonly SourceName[]

const validateSource = (fields: Partial<Fields>, names = SOURCE_NAMES): string | null => {
  const named = names.filter(name => fields[name] !== undefined)
  const [source] = named
  if (source === undefined || named.length > 1)
    return `must have one of ${names.join(', ').replace(/, (\w+)$/, ' and $1')}, got ${named.join(' and ') || 'none'}`
  const policy = POLICY_FIELDS.find(name => fields[name] !== undefined)
  if (fields.nfs !== undefined && policy !== undefined)
    return `has nfs and ${policy}, but only a volume on the disk of a node can have backups or standby copies`
  const stray = SOURCE_NAMES.filter(name => name !== source)
    .flatMap(name => SOURCES[name].map(option => [option, name] as const))
    .find(([option]) => fields[option] !== undefined)
  return stray === undefined ? null : `has ${stray[0]}, which belongs to a ${stray[1]}`
}

const sourceOf = (fields: Fields): MountSource => {
  const { volume, perSlot, nfs, emptyDir, memory, options, hostPath, create, projected } = fields
  if (volume !== undefined) return omitUndefined({ volume, perSlot, nfs })
  if (emptyDir !== undefined) return omitUndefined({ emptyDir, memoryBytes: memory, options })
  if (hostPath !== undefined) return omitUndefined({ hostPath, create })
  return projected === undefined ? filesOf(fields) : { projected }
}

const filesOf = (fields: FileFields): FileSource => {
  const { config, podInfo = {}, texts, kind, keys, mode, user, optional } = fields
  if (config === undefined) return omitUndefined({ podInfo, texts })
  return omitUndefined({ config, kind, keys, mode, user, optional })
}

export const mount = z
  .preprocess(
    shorthand((value): ReturnType<typeof parseMount> => parseMount(value)),
    z.strictObject(mountShape),
  )
  .transform((fields, context): MountWithPolicy => {
    const message = validateSource(fields)
    if (message !== null) {
      context.addIssue({ code: 'custom', message })
      return z.NEVER
    }
    const { path, subPath, readOnly, propagation } = fields
    const parsed = parseVolumePolicy(Object.fromEntries(POLICY_FIELDS.map(name => [name, fields[name]])))
    if (!parsed.ok) {
      for (const issue of parsed.issues)
        context.addIssue({ code: 'custom', path: [...issue.path], message: issue.message })
      return z.NEVER
    }
    const policy = parsed.policy ?? undefined
    return omitUndefined({ path, source: sourceOf(fields), subPath, readOnly, propagation, policy })
  })

const envFromShape = {
  /** The name of the environment variable. Without it, all keys of the config become variables. */
  name: matching(/^[A-Za-z_][\w.-]{0,255}$/, 'a variable name').optional(),
  /** The pod field that provides the value, such as `pod.name`. */
  podInfo: podInfoName.optional(),
  /** The config or secret that provides the values. */
  config: objectName.optional(),
  /** Matches only a config, or only a secret. */
  kind: configKind.optional(),
  /** The key that provides the value. */
  key: loose.optional(),
  /** A prefix for the names of all variables. */
  prefix: loose.optional(),
  /** If true, a missing config or key is skipped. */
  optional: flag,
}

export const envSource = z
  .preprocess(value => (typeof value === 'string' ? { config: value } : value), z.strictObject(envFromShape))
  .transform(({ name, podInfo, config, kind, key, prefix, optional }, context): EnvSource => {
    if (podInfo !== undefined && name !== undefined && config === undefined) return { name, podInfo }
    if (config !== undefined && podInfo === undefined && (key === undefined || name !== undefined))
      return omitUndefined({ name, prefix, config, kind, key, optional })
    const message =
      key !== undefined && name === undefined
        ? 'must have the name of the variable that gets the key'
        : 'must have either a config, or a name and podInfo'
    context.addIssue({ code: 'custom', message })
    return z.NEVER
  })
