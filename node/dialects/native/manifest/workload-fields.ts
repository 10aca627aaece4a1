/**
 * The strict zod schema of a workload file. workload-file.ts fills in the defaults. Each field has a comment for users,
 * which `npm run docs` copies into the JSON Schema for editors.
 */
import * as z from 'zod'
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
  /** The addresses of the name servers. */
  servers: textOrList(loose).optional(),
  /** The search domains. */
  search: textOrList(loose).optional(),
  /** Resolver options, such as `ndots:2`. */
  options: textOrList(loose).optional(),
}

const networkShape = {
  /** The name of the network. */
  name: loose,
  /** Further DNS names of the pod in this network. */
  aliases: textOrList(loose).optional(),
  /** If true, the network is internal: it gives no access to the outside. */
  internal: flag,
}
const network = z
  .preprocess(value => (typeof value === 'string' ? { name: value } : value), z.strictObject(networkShape))
  .transform(({ name, aliases = [], internal }) => ({ name, aliases, ...(internal ? { internal } : {}) }))

const podShape = {
  /** Labels of the pods. */
  labels,
  /** 1 to 16 containers, which share the pod's address. */
  containers: z.array(containerFields).min(1).max(CONTAINERS_MAX),
  /** The hostname. It may contain `$(SLOT)`, `$(INDEX)` and `$(NODE)`. Default: the pod's name. */
  hostname: matching(/^[\w.$()-]{1,253}$/, 'a host name').optional(),
  /** The pod name that processes see. It may contain `$(SLOT)`, `$(ID)` and `$(WORKLOAD)`. */
  name: matching(/^[\w.:@$()-]{1,253}$/, 'a name for pods').optional(),
  /** Makes the FQDN `HOSTNAME.SUBDOMAIN.NAMESPACE.svc.cluster.local`. */
  subdomain: matching(/^[a-z0-9-]{1,63}$/, 'a name of lower-case letters, digits and dashes').optional(),
  /** If true, the hostname is the FQDN. */
  fullHostname: flag,
  /** Further names in `/etc/hosts`, such as `{ db: 10.0.0.5 }`. */
  hostAliases: namesOf(HOST_NAME, 'a host name').optional(),
  /** Name servers, or a map of `servers`, `search` and `options`. Default: those of the node. */
  dns: z
    .preprocess(
      value => (typeof value === 'string' || Array.isArray(value) ? { servers: value } : value),
      z.strictObject(dnsShape),
    )
    .optional(),
  /** The networks that the pod joins: names, or maps of `name`, `aliases` and `internal`. */
  networks: textOrList(network).optional(),
  /** The Linux namespaces that the pod shares with its node. */
  hostNamespaces: textOrList(z.enum(['network', 'pid', 'ipc', 'uts', 'user'])).optional(),
  /** If true, the containers see each other's processes. */
  sharedPidNamespace: flag,
  /** The grace period between the stop signal and SIGKILL, such as `30s`. */
  stopGrace: read(parseDuration).optional(),
  /** The pod fails after running this long. */
  activeDeadline: read(parseInterval).optional(),
  /** Kernel settings, such as `{ net.core.somaxconn: 1024 }`. */
  sysctls: namesOf(/^[\w./-]{1,256}$/, 'a kernel setting such as net.core.somaxconn').optional(),
  /** Any string. A new one replaces the pods. */
  templateMark: loose.optional(),
  /** If true, a restarted pod reuses its containers and their files, as after `docker start`. */
  keepContainers: flag,
  /** The service account whose token the containers get. */
  serviceAccount: loose.optional(),
  /** If true, mounts the token even if the account disables automounting. */
  serviceAccountToken: flag,
  /** If true, the containers get environment variables for services, as in Kubernetes. */
  serviceVariables: flag,
}

const restartShape = {
  /** When an exited process is restarted. Default: `always`, and `on-failure` for a batch. */
  policy: z.enum(['always', 'on-failure', 'never']).optional(),
  /** The first delay before a restart. It doubles each time. Default: `500ms`. */
  backoff: read(parseInterval).optional(),
  /** The longest delay before a restart. Default: `30s`. */
  backoffMax: read(parseInterval).optional(),
  /** Restarts in one pod before another replaces it. For a batch, the retries of a pod (default 3). */
  attempts: int(0, 1000).nullable().optional(),
}

export const workloadFields = z.strictObject({
  /** The workload's name. `prod/web` is `web` in the namespace `prod`. */
  name: workloadName,
  /** `service` (the default) keeps `count` pods, `global` one per node, and `batch` runs to completion. */
  kind: z.enum(['service', 'global', 'batch']).optional(),
  /** The number of pods. `0..3` enables scale to zero. Default: the current count, or 1. */
  count: countField.optional(),
  /** The idle time after which the workload scales to zero, such as `10m`. */
  sleepAfter: read(parseInterval).optional(),
  /** Labels of the workload itself. */
  labels,
  /** Workloads that must be ready, or have succeeded, before the first pod starts. */
  dependsOn: textOrList(workloadName).optional(),
  /** Workloads that must have succeeded before a pod starts or is updated. */
  dependsOnSuccess: textOrList(workloadName).optional(),
  /** Like `dependsOn`, but a workload that does not exist or has failed is not awaited. */
  dependsOnOptional: textOrList(workloadName).optional(),
  /** While one of these workloads is missing, stopped or has exited, the pods are stopped. */
  stopsWith: textOrList(workloadName).optional(),
  /** Networks that override `pod.networks`. A change replaces no pod. */
  networks: textOrList(network).optional(),
  /** The template of the pods. */
  pod: z.strictObject(podShape),
  /** Placement: which nodes may run the pods, and how the pods are spread. */
  place: z.strictObject(placeShape).optional(),
  /** What happens when a process exits: a policy, or a map with backoff settings. */
  restart: z
    .preprocess(
      value => (typeof value === 'string' ? { policy: value } : value),
      z.strictObject(restartShape),
    )
    .optional(),
  /** How a rolling update replaces the pods. */
  update: z.strictObject(updateShape).optional(),
  /** How clients reach the pods by the workload's name. */
  service: serviceFields.optional(),
  /** Hostnames that the reverse proxy serves, such as `shop.example.com` or `example.com/shop`. */
  sites: sitesField,
  /** Network policy: the workloads whose pods may connect. Default: all. */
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
