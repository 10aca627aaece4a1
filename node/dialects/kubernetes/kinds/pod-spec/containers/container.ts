/** A container of a pod, with what it runs. Pure. */
import type { ContainerSpec, EnvSource } from '../../../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../../../api/manifests/document-reader.ts'
import { type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../../../api/manifests/json.ts'
import {
  fieldOfPodInfo,
  fieldOfText,
  type PodFacts,
  type Told,
  toldByField,
  toldByResource,
} from '../pod-info.ts'
import { readMounts } from '../volumes/read.ts'
import type { WrittenVolumes } from '../volumes/write.ts'
import { ProbedPorts, readPorts, writePorts } from './ports.ts'
import { readHooks, readProbe, writeHooks, writeProbe } from './probes.ts'
import { readResources, writeResources } from './resources.ts'
import { readSecurity, writeSecurity } from './security.ts'

type Variables = { readonly env: Readonly<Record<string, string>>; readonly envFrom: readonly EnvSource[] }

/** Of two variables with one name, the later one counts. `current`: the container as it is now. */
const readEnv = (
  container: DocumentReader,
  facts: PodFacts,
  current: ContainerSpec | undefined,
): Variables => {
  const all = container.maps('envFrom').map(readWholeConfig)
  const env = new Map<string, string>()
  const named = new Map<string, EnvSource>()
  for (const fields of container.maps('env')) {
    const name = fields.text('name')
    env.delete(name)
    named.delete(name)
    const source = fields.map('valueFrom')
    const told = toldOf(source, container.text('name'), facts)
    if (told !== null && 'podInfo' in told) named.set(name, { name, podInfo: told.podInfo })
    else if (told !== null) env.set(name, (told.isFixed && writtenValue(current, name)) || told.text)
    else if (fields.has('valueFrom')) named.set(name, readSource(name, source))
    else env.set(name, fields.text('value', ''))
  }
  return { env: Object.fromEntries(env), envFrom: [...all, ...named.values()] }
}

/** Null: the source is a config. */
const toldOf = (source: DocumentReader, container: string, facts: PodFacts): Told | null =>
  source.has('resourceFieldRef')
    ? toldByResource(source.map('resourceFieldRef'), container, facts)
    : source.has('fieldRef')
      ? toldByField(source.map('fieldRef').text('fieldPath'), facts)
      : null

/** As a document would have it. */
const writtenValue = (current: ContainerSpec | undefined, name: string): string | undefined => {
  const value = current?.env[name]
  return current?.expandVariables ? value : value?.replaceAll('$', '$$$$')
}

const readWholeConfig = (fields: DocumentReader): EnvSource => {
  const prefix = fields.text('prefix', '')
  return { ...(prefix === '' ? {} : { prefix }), ...readReference(fields, 'Ref') }
}

/** A ConfigMap and a Secret may have the same name. */
const readReference = (fields: DocumentReader, ending: 'Ref' | 'KeyRef') => {
  const kind = fields.has(`secret${ending}`) ? ('secret' as const) : ('config' as const)
  const reference = fields.map(`${kind === 'secret' ? 'secret' : 'configMap'}${ending}`)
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
  word: (text: string) => string,
): JsonMap => {
  const named = envFrom.flatMap(source => {
    if (source.name === undefined) return []
    const valueFrom = writeSource(source)
    return valueFrom === null ? [] : [{ name: source.name, valueFrom }]
  })
  const plain = Object.entries(env).map(([name, value]) => {
    const valueFrom = fieldOfText(value)
    return valueFrom === null ? omitEmpty({ name, value: omitDefault(word(value), '') }) : { name, valueFrom }
  })
  return {
    env: [...named, ...plain],
    envFrom: envFrom.flatMap(source =>
      'podInfo' in source || source.name !== undefined
        ? []
        : [omitEmpty({ prefix: source.prefix, [`${wordFor(source)}Ref`]: referenceTo(source) })],
    ),
  }
}

type ConfigSource = Exclude<EnvSource, { readonly podInfo: string }>

const wordFor = ({ kind }: ConfigSource): string => (kind === 'secret' ? 'secret' : 'configMap')

const referenceTo = ({ config, optional }: ConfigSource): JsonMap => omitEmpty({ name: config, optional })

const writeSource = (source: EnvSource): JsonMap | null =>
  'podInfo' in source
    ? fieldOfPodInfo(source.podInfo)
    : { [`${wordFor(source)}KeyRef`]: { ...referenceTo(source), key: source.key ?? source.name ?? '' } }

const PULL_POLICIES: Readonly<Record<string, ContainerSpec['pullPolicy']>> = {
  Always: 'always',
  Never: 'never',
}

/** What its containers have in common. */
export type PodSurroundings = {
  /** The `spec` of the pod. */
  readonly pod: DocumentReader
  readonly volumes: ReadonlyMap<string, DocumentReader>
  readonly registryCredentials: readonly string[]
  readonly facts: PodFacts
}

export const readContainer = (
  fields: DocumentReader,
  { pod, volumes, registryCredentials, facts }: PodSurroundings,
  current: ContainerSpec | undefined,
): ContainerSpec => {
  const amounts = readResources(fields.map('resources'), 'resources')
  const { envFrom, ...variables } = readEnv(fields, facts, current)
  const words = [...fields.texts('command'), ...fields.texts('args'), ...Object.values(variables.env)]
  const expands = words.some(hasReference) || current?.expandVariables === true
  const word = (text: string): string => (expands ? text : text.replaceAll('$$', '$'))
  const [entrypoint, command] = [fields.texts('command').map(word), fields.texts('args').map(word)]
  const env = Object.fromEntries(Object.entries(variables.env).map(([name, value]) => [name, word(value)]))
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

/** `$(NAME)`. Two signs stand for one. */
const hasReference = (text: string): boolean => text.replaceAll('$$', '').includes('$(')

export const writeContainer = (
  container: ContainerSpec,
  volumes: WrittenVolumes,
  isOnHost: boolean,
): JsonMap => {
  const { entrypoint = [], command, expandVariables, mounts = [], pullPolicy } = container
  const word = (text: string): string => (expandVariables ? text : text.replace(/\$(?=[$(])/g, '$$$$'))
  return omitEmpty({
    name: container.name,
    image: container.image,
    command: entrypoint.map(word),
    args: command.map(word),
    workingDir: container.workingDir,
    ports: writePorts(container.ports, isOnHost),
    ...writeEnv(container, word),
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
