/** Translates between a Kubernetes container and Tutti's `ContainerSpec`. Pure. */
import type { ContainerSpec, EnvSource } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../../../api/manifests/json.ts'
import {
  fieldOfPodInfo,
  fieldOfValue,
  type PodFacts,
  type Resolved,
  resolveField,
  resolveResource,
} from '../pod-info.ts'
import { readMounts } from '../volumes/read.ts'
import type { WrittenVolumes } from '../volumes/write.ts'
import { ProbedPorts, readPorts, writePorts } from './ports.ts'
import { readHooks, readProbe, writeHooks, writeProbe } from './probes.ts'
import { readResources, writeResources } from './resources.ts'
import { readSecurity, writeSecurity } from './security.ts'

type Variables = { readonly env: Readonly<Record<string, string>>; readonly envFrom: readonly EnvSource[] }

/**
 * Reads `env` and `envFrom`. If two variables have the same name, the last one wins. `current` is the container before
 * this update.
 */
const readEnv = (
  container: DocumentReader,
  facts: PodFacts,
  current: ContainerSpec | undefined,
): Variables => {
  const all = container.maps('envFrom').map(readEnvFrom)
  const env = new Map<string, string>()
  const named = new Map<string, EnvSource>()
  for (const fields of container.maps('env')) {
    const name = fields.text('name')
    env.delete(name)
    named.delete(name)
    const source = fields.map('valueFrom')
    const resolved = readDownward(source, container.text('name'), facts)
    if (resolved !== null && 'podInfo' in resolved) named.set(name, { name, podInfo: resolved.podInfo })
    else if (resolved !== null)
      env.set(name, (resolved.isFixed && writtenValue(current, name)) || resolved.text)
    else if (fields.has('valueFrom')) named.set(name, readSource(name, source))
    else env.set(name, fields.text('value', ''))
  }
  return { env: Object.fromEntries(env), envFrom: [...all, ...named.values()] }
}

/** Resolves a downward API source. Null if the source is a ConfigMap or Secret. */
const readDownward = (source: DocumentReader, container: string, facts: PodFacts): Resolved | null =>
  source.has('resourceFieldRef')
    ? resolveResource(source.map('resourceFieldRef'), container, facts)
    : source.has('fieldRef')
      ? resolveField(source.map('fieldRef').text('fieldPath'), facts)
      : null

/** The current value of a variable, with `$` escaped as in a manifest. */
const writtenValue = (current: ContainerSpec | undefined, name: string): string | undefined => {
  const value = current?.env[name]
  return current?.expandVariables ? value : value?.replaceAll('$', '$$$$')
}

const readEnvFrom = (fields: DocumentReader): EnvSource => {
  const prefix = fields.text('prefix', '')
  return { ...(prefix === '' ? {} : { prefix }), ...readReference(fields, 'Ref') }
}

/** Records the kind with the name, because a ConfigMap and a Secret may have the same name. */
const readReference = (fields: DocumentReader, suffix: 'Ref' | 'KeyRef') => {
  const kind = fields.has(`secret${suffix}`) ? ('secret' as const) : ('config' as const)
  const reference = fields.map(`${kind === 'secret' ? 'secret' : 'configMap'}${suffix}`)
  return {
    config: reference.text('name', ''),
    kind,
    ...(reference.flag('optional') ? { optional: true as const } : {}),
  }
}

const readSource = (name: string, fields: DocumentReader): EnvSource => {
  const key = fields.map(fields.has('secretKeyRef') ? 'secretKeyRef' : 'configMapKeyRef').text('key')
  return { name, ...readReference(fields, 'KeyRef'), ...(key === name ? {} : { key }) }
}

const writeEnv = (
  { env, envFrom = [] }: Pick<ContainerSpec, 'env' | 'envFrom'>,
  convert: (text: string) => string,
): JsonMap => {
  const named = envFrom.flatMap(source => {
    if (source.name === undefined) return []
    const valueFrom = writeSource(source)
    return valueFrom === null ? [] : [{ name: source.name, valueFrom }]
  })
  const plain = Object.entries(env).map(([name, value]) => {
    const valueFrom = fieldOfValue(value)
    return valueFrom === null
      ? omitEmpty({ name, value: omitDefault(convert(value), '') })
      : { name, valueFrom }
  })
  return {
    env: [...named, ...plain],
    envFrom: envFrom.flatMap(source =>
      'podInfo' in source || source.name !== undefined
        ? []
        : [omitEmpty({ prefix: source.prefix, [`${fieldPrefix(source)}Ref`]: referenceTo(source) })],
    ),
  }
}

type ConfigSource = Exclude<EnvSource, { readonly podInfo: string }>

const fieldPrefix = ({ kind }: ConfigSource): string => (kind === 'secret' ? 'secret' : 'configMap')

const referenceTo = ({ config, optional }: ConfigSource): JsonMap => omitEmpty({ name: config, optional })

const writeSource = (source: EnvSource): JsonMap | null =>
  'podInfo' in source
    ? fieldOfPodInfo(source.podInfo)
    : { [`${fieldPrefix(source)}KeyRef`]: { ...referenceTo(source), key: source.key ?? source.name ?? '' } }

const PULL_POLICIES: Readonly<Record<string, ContainerSpec['pullPolicy']>> = {
  Always: 'always',
  Never: 'never',
}

/** The pod-level inputs for translating each container. */
export type PodContext = {
  /** The `spec` of the pod. */
  readonly pod: DocumentReader
  readonly volumes: ReadonlyMap<string, DocumentReader>
  readonly registryCredentials: readonly string[]
  readonly facts: PodFacts
}

export const readContainer = (
  fields: DocumentReader,
  { pod, volumes, registryCredentials, facts }: PodContext,
  current: ContainerSpec | undefined,
): ContainerSpec => {
  const amounts = readResources(fields.map('resources'), 'resources')
  const { envFrom, ...variables } = readEnv(fields, facts, current)
  const strings = [...fields.texts('command'), ...fields.texts('args'), ...Object.values(variables.env)]
  const expands = strings.some(hasReference) || current?.expandVariables === true
  const convert = (text: string): string => (expands ? text : text.replaceAll('$$', '$'))
  const [entrypoint, command] = [fields.texts('command').map(convert), fields.texts('args').map(convert)]
  const env = Object.fromEntries(Object.entries(variables.env).map(([name, value]) => [name, convert(value)]))
  const ports = new ProbedPorts(
    fields.text('name'),
    readPorts(fields, current?.ports ?? [], pod.flag('hostNetwork')),
  )
  const [health, readiness, startup] = ['livenessProbe', 'readinessProbe', 'startupProbe'].map(name =>
    readProbe(fields, name, ports),
  )
  const hooks = readHooks(fields, ports)
  return {
    name: fields.text('name'),
    image: fields.text('image', ''),
    command,
    env,
    ports: ports.all,
    ...amounts,
    health: health ?? null,
    ...readSecurity(pod.map('securityContext'), fields.map('securityContext')),
    ...omitUnset({
      readiness,
      startup,
      entrypoint,
      workingDir: fields.text('workingDir', ''),
      envFrom,
      expandVariables: expands,
      mounts: readMounts(fields, volumes, { facts, current: current?.mounts ?? [] }),
      hooks,
      tty: fields.flag('tty'),
      stdin: fields.flag('stdin') && (fields.flag('stdinOnce') ? 'once' : 'open'),
      pullPolicy: PULL_POLICIES[fields.text('imagePullPolicy', '')],
      registryCredentials,
    }),
  }
}

/** Whether the string has a `$(NAME)` variable reference. `$$` is an escaped `$`. */
const hasReference = (text: string): boolean => text.replaceAll('$$', '').includes('$(')

export const writeContainer = (
  container: ContainerSpec,
  volumes: WrittenVolumes,
  isOnHost: boolean,
): JsonMap => {
  const { entrypoint = [], command, expandVariables, mounts = [], pullPolicy } = container
  const convert = (text: string): string => (expandVariables ? text : text.replace(/\$(?=[$(])/g, '$$$$'))
  return omitEmpty({
    name: container.name,
    image: container.image,
    command: entrypoint.map(convert),
    args: command.map(convert),
    workingDir: container.workingDir,
    ports: writePorts(container.ports, isOnHost),
    ...writeEnv(container, convert),
    resources: writeResources(container),
    volumeMounts: mounts.map(mount => volumes.mount(mount)),
    livenessProbe: writeProbe(container.health, container),
    readinessProbe: writeProbe(container.readiness, container),
    startupProbe: writeProbe(container.startup, container),
    lifecycle: writeHooks(container),
    imagePullPolicy: pullPolicy === undefined ? null : pullPolicy === 'always' ? 'Always' : 'Never',
    securityContext: writeSecurity(container),
    stdin: container.stdin === undefined ? null : true,
    stdinOnce: container.stdin === 'once' ? true : null,
    tty: container.tty,
  })
}
