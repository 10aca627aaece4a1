/** The strict zod schema of a workload file. workload-file.ts fills in the defaults. */
import { z } from 'zod'
import { isWorkloadName, LABEL_KEY } from '../../../../scheduler/index.ts'
import { formatValue, parseDuration, parseInterval } from '../../../api/manifests/quantities.ts'
import { batchShape } from './batch-fields.ts'
import { containerFields } from './container-fields.ts'
import { placeShape } from './place-fields.ts'
import {
  as,
  type FieldKind,
  flag,
  int,
  kindOf,
  loose,
  matching,
  namesOf,
  read,
  textOrList,
} from './readers.ts'
import { countField, serviceFields } from './service-fields.ts'
import { sitesField } from './site-fields.ts'
import { changeShape, updateShape } from './update-fields.ts'

const CONTAINERS_MAX = 16

const HOST_NAME = /^[A-Za-z0-9_](?:[\w.-]{0,252})$/

/** `default/web` and `web` are the same workload, so the name is normalized to `web`. */
const workloadName = as(
  'word',
  read<string>(value => {
    const text = typeof value === 'string' ? value.replace(/^default\//, '') : ''
    return isWorkloadName(text)
      ? { ok: true, value: text }
      : {
          ok: false,
          message: `must be a name of letters, digits and _ . : @ -, perhaps after a namespace and a slash, got ${formatValue(value)}`,
        }
  }),
)

const labels = namesOf(LABEL_KEY, 'a label key').optional()

const dnsShape = {
  servers: textOrList(loose).optional(),
  search: textOrList(loose).optional(),
  options: textOrList(loose).optional(),
}

const networkShape = { name: loose, aliases: textOrList(loose).optional(), internal: flag }
const network = z
  .preprocess(value => (typeof value === 'string' ? { name: value } : value), z.strictObject(networkShape))
  .transform(({ name, aliases = [], internal }) => ({ name, aliases, ...(internal ? { internal } : {}) }))

const podShape = {
  labels,
  containers: z.array(containerFields).min(1).max(CONTAINERS_MAX),
  hostname: matching(/^[\w.$()-]{1,253}$/, 'a host name').optional(),
  name: matching(/^[\w.:@$()-]{1,253}$/, 'a name for pods').optional(),
  subdomain: matching(/^[a-z0-9-]{1,63}$/, 'a name of lower-case letters, digits and dashes').optional(),
  fullHostname: flag,
  hostAliases: namesOf(HOST_NAME, 'a host name').optional(),
  dns: z
    .preprocess(
      value => (typeof value === 'string' || Array.isArray(value) ? { servers: value } : value),
      z.strictObject(dnsShape),
    )
    .optional(),
  networks: textOrList(network).optional(),
  hostNamespaces: textOrList(z.enum(['network', 'pid', 'ipc', 'uts', 'user'])).optional(),
  sharedPidNamespace: flag,
  stopGrace: read(parseDuration).optional(),
  activeDeadline: read(parseInterval).optional(),
  sysctls: namesOf(/^[\w./-]{1,256}$/, 'a kernel setting such as net.core.somaxconn').optional(),
  templateMark: loose.optional(),
  keepContainers: flag,
  serviceAccount: loose.optional(),
  serviceAccountToken: flag,
  serviceVariables: flag,
}

const restartShape = {
  policy: z.enum(['always', 'on-failure', 'never']).optional(),
  backoff: read(parseInterval).optional(),
  backoffMax: read(parseInterval).optional(),
  attempts: int(0, 1000).nullable().optional(),
}

export const workloadFields = z.strictObject({
  name: workloadName,
  kind: z.enum(['service', 'global', 'batch']).optional(),
  count: countField.optional(),
  sleepAfter: read(parseInterval).optional(),
  labels,
  dependsOn: textOrList(workloadName).optional(),
  dependsOnSuccess: textOrList(workloadName).optional(),
  dependsOnOptional: textOrList(workloadName).optional(),
  stopsWith: textOrList(workloadName).optional(),
  networks: textOrList(network).optional(),
  pod: z.strictObject(podShape),
  place: z.strictObject(placeShape).optional(),
  restart: z
    .preprocess(
      value => (typeof value === 'string' ? { policy: value } : value),
      z.strictObject(restartShape),
    )
    .optional(),
  update: z.strictObject(updateShape).optional(),
  service: serviceFields.optional(),
  sites: sitesField,
  allowFrom: textOrList(workloadName).optional(),
  ...changeShape,
  ...batchShape,
})
export type WorkloadFields = z.infer<typeof workloadFields>

type Path = readonly (string | number)[]

/**
 * Converts a path to a pattern such as `pod.containers.*.image`. `*` stands for a list index, or for any key of a map
 * with arbitrary keys.
 */
export const patternOf = (path: Path): string =>
  path.map(part => (typeof part === 'number' ? '*' : part)).join('.')

const fields: Record<string, readonly string[]> = {}
const kinds = new Map<string, FieldKind>()

/**
 * Records the field names and kinds of the schema at a path and below. `around` is the kind of the enclosing wrapper
 * schema.
 */
const visit = (schema: z.core.$ZodType, path: string, around?: FieldKind): void => {
  const { def } = (schema as z.core.$ZodTypes)._zod
  const kind = kindOf(schema) ?? around
  const inner = (name: string): string => (path === '' ? name : `${path}.${name}`)
  switch (def.type) {
    case 'object':
      fields[path] = Object.keys(def.shape)
      for (const [name, field] of Object.entries(def.shape)) visit(field, inner(name))
      break
    case 'array':
    case 'record':
      visit(def.type === 'array' ? def.element : def.valueType, inner('*'))
      if (kinds.get(inner('*')) === 'word') kinds.set(inner('*'), 'text')
      break
    case 'optional':
    case 'nullable':
      visit(def.innerType, path, kind)
      break
    case 'union':
      for (const option of def.options) visit(option, path, kind)
      break
    case 'pipe':
      // A preprocessed field has a string shorthand, so its scalar is read as a `word`.
      visit(def.in, path, kind ?? (def.in._zod.def.type === 'transform' ? 'word' : undefined))
      visit(def.out, path, kind)
      break
    default:
      if (!kinds.has(path)) kinds.set(path, kind ?? 'value')
  }
}

visit(workloadFields, '')

/** The known field names, by path pattern. */
export const FIELDS: Readonly<Record<string, readonly string[]>> = fields

export const fieldKind = (path: Path): FieldKind =>
  kinds.get(patternOf(path)) ?? kinds.get(patternOf([...path.slice(0, -1), 0])) ?? 'value'
