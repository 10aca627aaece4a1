/**
 * What may not stand in a pod or a template of pods. The common check of specs (`validateSpec`) finds the rest: names and ports that are taken,
 * paths, and amounts. Pure.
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
/** What the pod tells its containers of itself. `spec.host` is a former name. */
const TOLD = {
  variable: [
    ...COMMON,
    ...['spec.nodeName', 'spec.host', 'spec.serviceAccountName'],
    ...['status.hostIP', 'status.hostIPs', 'status.podIP', 'status.podIPs'],
  ],
  file: [...COMMON, 'metadata.annotations', 'metadata.labels'],
}
const ONE_TEXT = /^metadata\.(annotations|labels)\['.*'\]$/s
const RESOURCES = ['limits', 'requests'].flatMap(kind =>
  ['cpu', 'ephemeral-storage', 'memory'].map(name => `${kind}.${name}`),
)
const isDivisor = (value: Json, { resource }: JsonMap): boolean =>
  parseQuantity(value) === 0 ||
  (String(resource).endsWith('.cpu') ? /^1m?$/ : /^1(k|Ki|[MGTPE]i?)?$/).test(String(value))

const references = (place: keyof typeof TOLD): Rules => ({
  fieldRef: fields({
    fieldPath: needed(
      must(
        path => TOLD[place].includes(String(path)) || ONE_TEXT.test(String(path)),
        `must be one of ${TOLD[place].join(', ')}`,
      ),
    ),
  }),
  resourceFieldRef: fields({
    ...(place === 'file' ? { containerName: needed() } : {}),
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

/** `volumes`: names of those that the pod declares. */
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

const ofInit = ({ restartPolicy }: JsonMap): Rules => {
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
    configMap: fields({ name: needed() }),
    secret: fields({ secretName: needed() }),
    persistentVolumeClaim: fields({ claimName: needed() }),
    downwardAPI: podFiles,
    projected: fields({ sources: each({ downwardAPI: podFiles }) }),
    ...Object.fromEntries(others.map(source => [source, absent('may not specify more than 1 volume type')])),
  }
}

/** `path`: where the template is, as `spec.template`; empty for a pod. */
export const templateProblems = ({ spec = {} }: JsonMap, path = ''): Problems => {
  const common = containerRules(mapsOf(spec, 'volumes').map(({ name = '' }) => name))
  const restartPolicy = absent('may not be set for non-init containers')
  return check(
    spec,
    {
      volumes: all(distinct('name'), each(volumeRules)),
      containers: needed(all(each({ ...common, ...probes(probe), restartPolicy }), distinct('name'))),
      initContainers: each(container => ({ ...common, ...ofInit(container) })),
      restartPolicy: oneOf('Always', 'OnFailure', 'Never'),
      dnsPolicy: oneOf('ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'),
      activeDeadlineSeconds: atLeast(1),
      hostname: unlessEmpty(label),
    },
    path === '' ? 'spec' : `${path}.spec`,
  )
}

const LISTS = ['containers', 'initContainers']
const KEPT = 'existing toleration can not be modified except its tolerationSeconds'
const FIXED =
  'pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)'

const fixedPartOf = ({ activeDeadlineSeconds, tolerations, ...spec }: JsonMap): JsonMap =>
  eachContainer(spec, ({ image, ...fixed }) => fixed)

const nameOf = (field: string): string => field.charAt(0).toUpperCase() + field.slice(1)

/** As the original server prints what differs. */
const differenceText = (before: JsonMap, after: JsonMap): string => {
  const line = (sign: string, field: string, value: Json | undefined): string =>
    value === undefined ? '' : `${sign} \t${nameOf(field)}: ${JSON.stringify(value)},\n`
  const changed = [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .filter(field => !isSame(before[field], after[field]))
    .map(field => line('-', field, before[field]) + line('+', field, after[field]))
  return `  core.PodSpec{\n${changed.join('')}  }\n`
}

/** `before` and `after`: the `spec` of the pod, with all defaults. */
export const updateProblems = (before: JsonMap, after: JsonMap): Problems => {
  const resized = LISTS.filter(list => mapsOf(before, list).length !== mapsOf(after, list).length)
  if (resized.length > 0)
    return resized.map(list => forbiddenField(`spec.${list}`, 'pod updates may not add or remove containers'))
  const isKept = (toleration: JsonMap): boolean =>
    mapsOf(after, 'tolerations').some(other =>
      isSame({ ...toleration, tolerationSeconds: 0 }, { ...other, tolerationSeconds: 0 }),
    )
  if (!mapsOf(before, 'tolerations').every(isKept)) return [forbiddenField('spec.tolerations', KEPT)]
  const [old, changed] = [fixedPartOf(before), fixedPartOf(after)]
  return isSame(old, changed) ? [] : [forbiddenField('spec', `${FIXED}\n${differenceText(old, changed)}`)]
}
