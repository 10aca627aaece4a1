/**
 * Validates pods, pod templates and pod updates. Tutti's generic `validateSpec` checks the rest: duplicate names and
 * ports, paths, and quantities. Pure.
 */
import { isSame } from '../../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf } from '../../../../api/manifests/json.ts'
import { parseQuantity } from '../../../../api/manifests/kubernetes-quantity.ts'
import { fieldNotFound, forbiddenField, required } from '../../validation/problems.ts'
import {
  absent,
  all,
  atLeast,
  check,
  distinct,
  each,
  fields,
  label,
  mapsOf,
  must,
  needed,
  oneOf,
  type Problems,
  port,
  type Rule,
  type Rules,
  unlessEmpty,
} from '../../validation/rules.ts'
import { eachContainer, HANDLERS, PROBES } from './defaults.ts'

const COMMON = ['metadata.name', 'metadata.namespace', 'metadata.uid']
/** The downward API field paths allowed in environment variables and in volumes. `spec.host` is a deprecated alias. */
const FIELD_PATHS = {
  variable: [
    ...COMMON,
    ...['spec.nodeName', 'spec.host', 'spec.serviceAccountName'],
    ...['status.hostIP', 'status.hostIPs', 'status.podIP', 'status.podIPs'],
  ],
  file: [...COMMON, 'metadata.annotations', 'metadata.labels'],
}
const SUBSCRIPT = /^metadata\.(annotations|labels)\['.*'\]$/s
const RESOURCES = ['limits', 'requests'].flatMap(kind =>
  ['cpu', 'ephemeral-storage', 'memory'].map(name => `${kind}.${name}`),
)
const isDivisor = (value: Json, { resource }: JsonMap): boolean =>
  parseQuantity(value) === 0 ||
  (String(resource).endsWith('.cpu') ? /^1m?$/ : /^1(k|Ki|[MGTPE]i?)?$/).test(String(value))

const references = (usage: keyof typeof FIELD_PATHS): Rules => ({
  fieldRef: fields({
    fieldPath: needed(
      must(
        path => FIELD_PATHS[usage].includes(String(path)) || SUBSCRIPT.test(String(path)),
        `must be one of ${FIELD_PATHS[usage].join(', ')}`,
      ),
    ),
  }),
  resourceFieldRef: fields({
    ...(usage === 'file' ? { containerName: needed() } : {}),
    resource: needed(oneOf(...RESOURCES)),
    divisor: must(isDivisor, 'must be 1 or a unit of the resource, such as 1m or 1Mi'),
  }),
})

const isName = (value: Json): boolean => typeof value === 'string' && !/^\d+$/.test(value)
const handler = fields({
  port: needed((value, path, around) => (isName(value!) ? [] : port(value, path, around))),
})

const probe: Rule = (value, path) => {
  if (!value) return []
  const [first, ...others] = HANDLERS.filter(name => mapOf(value)[name])
  const successThreshold = must(
    count => !(Number(count) > 1) || path.endsWith('readinessProbe'),
    'must be 1, except for readiness',
  )
  const exec = fields({ command: needed() })
  return [
    ...(first === undefined ? [required(path, 'must specify a handler type')] : []),
    ...others.map(other => forbiddenField(`${path}.${other}`, 'may not specify more than 1 handler type')),
    ...check(value, { exec, httpGet: handler, tcpSocket: handler, grpc: handler, successThreshold }, path),
  ]
}

/** `volumes` are the names of the pod's volumes. */
const containerRules = (volumes: readonly Json[]): Rules => ({
  name: label,
  image: needed(),
  ports: each({
    containerPort: needed(port),
    hostPort: unlessEmpty(port),
    protocol: oneOf('SCTP', 'TCP', 'UDP'),
  }),
  env: each({
    name: needed(),
    valueFrom: all(
      must((_, { value }) => !value, 'may not be specified when `value` is not empty'),
      fields(references('variable')),
    ),
  }),
  volumeMounts: each({
    name: needed((name, path) => (volumes.includes(name!) ? [] : [fieldNotFound(path, name)])),
    mountPath: needed(),
  }),
  imagePullPolicy: oneOf('Always', 'IfNotPresent', 'Never'),
})

const probes = (rule: Rule): Rules => Object.fromEntries(PROBES.map(name => [name, rule]))

const initRules = ({ restartPolicy }: JsonMap): Rules => {
  const notAllowed = absent('may not be set for init containers without restartPolicy=Always')
  return {
    restartPolicy: unlessEmpty(oneOf('Always')),
    ...(restartPolicy === 'Always' ? probes(probe) : { lifecycle: notAllowed, ...probes(notAllowed) }),
  }
}

const podFiles = fields({ items: each(references('file')) })

const volumeRules = ({ name, ...sources }: JsonMap): Rules => {
  const [, ...others] = Object.keys(sources).filter(source => sources[source] !== null)
  return {
    name: label,
    hostPath: fields({ path: needed() }),
    nfs: fields({ server: needed(), path: needed() }),
    configMap: fields({ name: needed() }),
    secret: fields({ secretName: needed() }),
    persistentVolumeClaim: fields({ claimName: needed() }),
    downwardAPI: podFiles,
    projected: fields({ sources: each({ downwardAPI: podFiles }) }),
    ...Object.fromEntries(others.map(source => [source, absent('may not specify more than 1 volume type')])),
  }
}

/** `path` is the field path of the template, such as `spec.template`, or empty for a pod. */
export const templateProblems = ({ spec = {} }: JsonMap, path = ''): Problems => {
  const common = containerRules(mapsOf(spec, 'volumes').map(({ name = '' }) => name))
  const restartPolicy = absent('may not be set for non-init containers')
  return check(
    spec,
    {
      volumes: all(distinct('name'), each(volumeRules)),
      containers: needed(all(each({ ...common, ...probes(probe), restartPolicy }), distinct('name'))),
      initContainers: each(container => ({ ...common, ...initRules(container) })),
      restartPolicy: oneOf('Always', 'OnFailure', 'Never'),
      dnsPolicy: oneOf('ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'),
      activeDeadlineSeconds: atLeast(1),
      hostname: unlessEmpty(label),
    },
    path === '' ? 'spec' : `${path}.spec`,
  )
}

const LISTS = ['containers', 'initContainers']
const TOLERATION_ERROR = 'existing toleration can not be modified except its tolerationSeconds'
const UPDATE_ERROR =
  'pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)'

const immutablePart = ({ activeDeadlineSeconds, tolerations, ...spec }: JsonMap): JsonMap =>
  eachContainer(spec, ({ image, ...fixed }) => fixed)

const capitalize = (field: string): string => field.charAt(0).toUpperCase() + field.slice(1)

/** Formats a diff of two pod specs as kube-apiserver does. */
const formatDiff = (before: JsonMap, after: JsonMap): string => {
  const line = (sign: string, field: string, value: Json | undefined): string =>
    value === undefined ? '' : `${sign} \t${capitalize(field)}: ${JSON.stringify(value)},\n`
  const changed = [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter(field => !isSame(before[field], after[field]))
    .map(field => line('-', field, before[field]) + line('+', field, after[field]))
  return `  core.PodSpec{\n${changed.join('')}  }\n`
}

/** Validates a pod update. `before` and `after` are pod specs with all defaults applied. */
export const updateProblems = (before: JsonMap, after: JsonMap): Problems => {
  const resized = LISTS.filter(list => mapsOf(before, list).length !== mapsOf(after, list).length)
  if (resized.length > 0)
    return resized.map(list => forbiddenField(`spec.${list}`, 'pod updates may not add or remove containers'))
  const isRetained = (toleration: JsonMap): boolean =>
    mapsOf(after, 'tolerations').some(other =>
      isSame({ ...toleration, tolerationSeconds: 0 }, { ...other, tolerationSeconds: 0 }),
    )
  if (!mapsOf(before, 'tolerations').every(isRetained))
    return [forbiddenField('spec.tolerations', TOLERATION_ERROR)]
  const [old, changed] = [immutablePart(before), immutablePart(after)]
  return isSame(old, changed) ? [] : [forbiddenField('spec', `${UPDATE_ERROR}\n${formatDiff(old, changed)}`)]
}
