/** Translates a swarm service's container: its command, user, privileges and resources. Pure. */
import type {
  ContainerSpec,
  HealthCheck,
  PodTemplate,
  Resources,
  Security,
  WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import { parseEnv } from '../../../../api/manifests/docker-flags.ts'
import type { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty, omitUnset } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { isSameImage } from '../../../../runtime/images/name.ts'
import { readHealth, writeTimes } from '../../containers/documents/health.ts'
import { readUlimits } from '../../containers/documents/read.ts'
import { readMounts, writeMounts } from './mounts.ts'
import { hasTemplate, NODE_ID, type Service, withPlaceholders, withVariables } from './templates.ts'

const PATH = 'TaskTemplate.ContainerSpec'

/** `task` is the `TaskTemplate`. Ports are read from `EndpointSpec` instead. */
export const readContainer = (
  task: DocumentReader,
  service: Service,
  current: WorkloadSpec | null,
): Omit<ContainerSpec, 'ports'> => {
  const fields = task.map('ContainerSpec')
  const known = current === null ? undefined : mainOf(current.pod)
  const env = parseEnv(fields.texts('Env'))
  const expands = Object.values(env).some(hasTemplate)
  const expanded = Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, withVariables(value, `${PATH}.Env`, service)]),
  )
  const needsNodeId = expands && Object.values(expanded).some(value => value.includes(`$(${NODE_ID})`))
  const convert = (text: string): string => (expands ? text.replace(/\$\(/g, '$$$$(') : text)
  return {
    name: known?.name ?? 'main',
    image: imageFrom(fields, known?.image ?? null),
    command: fields.texts('Args').map(convert),
    env: expands ? expanded : env,
    ...readResources(task.map('Resources')),
    health: readCheck(fields),
    ...omitUnset({
      expandVariables: expands && (true as const),
      envFrom: needsNodeId && [{ name: NODE_ID, podInfo: 'node.id' }],
      entrypoint: fields.texts('Command').map(convert),
      workingDir: fields.text('Dir', ''),
      user: fields.text('User', ''),
      stopSignal: fields
        .text('StopSignal', '')
        .toUpperCase()
        .replace(/^(?!SIG|\d|$)/, 'SIG'),
      groups: fields.texts('Groups'),
      tty: fields.flag('TTY') && (true as const),
      stdin: fields.flag('OpenStdin') && ('open' as const),
      mounts: readMounts(fields, known?.mounts ?? []),
      ulimits: readUlimits(fields),
      security: readSecurity(fields),
      dockerOptions: readOptions(task),
      registryCredentials: fields.map('PullOptions').texts('Secrets'),
    }),
  } as Omit<ContainerSpec, 'ports'>
}

/**
 * Keeps the current image name if it is equivalent. The docker CLI rewrites `nginx` to `nginx:latest`, which must not
 * replace the pods.
 */
const imageFrom = (fields: DocumentReader, known: string | null): string => {
  const image = fields.text('Image', '')
  return known !== null && isSameImage(known, image) ? known : image
}

const SELINUX = ['User', 'Role', 'Type', 'Level']

const readSecurity = (fields: DocumentReader): Security => {
  const privileges = fields.map('Privileges')
  const [selinux, seccomp] = [privileges.map('SELinuxContext'), privileges.map('Seccomp')]
  const labels = SELINUX.flatMap(name => {
    const value = selinux.text(name, '')
    return value === '' ? [] : [`label=${name.toLowerCase()}:${value}`]
  })
  const mode = seccomp.text('Mode', 'default')
  const profile = Buffer.from(seccomp.text('Profile', ''), 'base64').toString()
  const profiles = [
    ...(selinux.flag('Disable') ? ['label=disable'] : labels),
    ...(mode === 'unconfined' ? ['seccomp=unconfined'] : mode === 'custom' ? [`seccomp=${profile}`] : []),
    ...(privileges.map('AppArmor').text('Mode', 'default') === 'disabled' ? ['apparmor=unconfined'] : []),
  ]
  return omitUnset({
    readOnlyRootFilesystem: fields.flag('ReadOnly') && (true as const),
    capAdd: fields.texts('CapabilityAdd'),
    capDrop: fields.texts('CapabilityDrop'),
    profiles,
  }) as Security
}

/** Returns the `TaskTemplate` fields that derive from the container. */
export const writeContainer = (container: ContainerSpec): JsonMap => {
  const { image, env, command, entrypoint = [], expandVariables, health, mounts = [], security } = container
  const { workingDir, user, stopSignal, groups, tty, stdin, ulimits = {}, dockerOptions = {} } = container
  const convert = (text: string): string => (expandVariables ? withPlaceholders(text) : text)
  const { LogDriver, Pids, MemorySwappiness, ...options } = writeOptions(dockerOptions)
  const ContainerSpec = omitEmpty({
    // A host process has no image.
    Image: image,
    Args: command.map(convert),
    Command: entrypoint.map(convert),
    Env: Object.entries(env).map(([name, value]) => `${name}=${convert(value)}`),
    Dir: workingDir,
    User: user,
    Groups: groups,
    StopSignal: stopSignal,
    TTY: tty,
    OpenStdin: stdin === undefined ? null : true,
    Healthcheck: writeCheck(health),
    Ulimits: Object.entries(ulimits).map(([Name, [Soft, Hard]]) =>
      omitEmpty({ Name, Soft: Soft || null, Hard: Hard || null }),
    ),
    ...writeMounts(mounts),
    PullOptions: omitEmpty({ Secrets: container.registryCredentials }),
    ...writeSecurity(security ?? {}),
    ...options,
  })
  const { Limits, ...resources } = writeResources(container)
  const Resources = omitEmpty({
    ...resources,
    Limits: omitEmpty({ ...(Limits as JsonMap | undefined), Pids }),
    MemorySwappiness,
  })
  return omitEmpty({ LogDriver, Resources, ContainerSpec })
}

const writeSecurity = ({
  capAdd,
  capDrop,
  readOnlyRootFilesystem,
  profiles = [],
}: Security): Record<string, Json | undefined> => {
  const valueAfter = (start: string): string | undefined =>
    profiles.find(profile => profile.startsWith(start))?.slice(start.length)
  const seccomp = valueAfter('seccomp=')
  const selinux = profiles.includes('label=disable')
    ? { Disable: true }
    : omitEmpty(Object.fromEntries(SELINUX.map(name => [name, valueAfter(`label=${name.toLowerCase()}:`)])))
  return {
    CapabilityAdd: capAdd,
    CapabilityDrop: capDrop,
    ReadOnly: readOnlyRootFilesystem,
    Privileges: omitEmpty({
      SELinuxContext: selinux,
      Seccomp:
        seccomp === undefined
          ? null
          : seccomp === 'unconfined'
            ? { Mode: 'unconfined' }
            : { Mode: 'custom', Profile: Buffer.from(seccomp).toString('base64') },
      AppArmor: valueAfter('apparmor=') === 'unconfined' ? { Mode: 'disabled' } : null,
    }),
  }
}

/** Reads a health check whose failure restarts the container. Throws E_INVALID for a test without a command. */
const readCheck = (container: DocumentReader): HealthCheck | null => {
  const fields = container.map('Healthcheck')
  const test = fields.texts('Test')
  const isValid = ['CMD', 'CMD-SHELL'].includes(test[0] ?? '') ? test.length > 1 : test[0] === 'NONE'
  if (test.length === 0 || isValid) return readHealth(fields)
  throw invalid(
    `TaskTemplate.ContainerSpec.Healthcheck.Test must be NONE, or CMD or CMD-SHELL and a command, got ${JSON.stringify(test)}`,
  )
}

/** Docker supports only command checks. */
const writeCheck = (health: HealthCheck | null): JsonMap | null =>
  health?.type === 'exec' ? { Test: ['CMD', ...health.command], ...writeTimes(health) } : null

type Options = Readonly<Record<string, unknown>>

const readOptions = (task: DocumentReader): Options => {
  const container = task.map('ContainerSpec')
  const resources = task.map('Resources')
  const log = task.map('LogDriver')
  const pids = resources.map('Limits').number('Pids', 0)
  const score = container.number('OomScoreAdj', 0)
  return {
    // Tutti runs an init process by default, and Docker does not.
    ...(container.flag('Init') ? {} : { Init: false }),
    ...(score === 0 ? {} : { OomScoreAdj: score }),
    ...(pids === 0 ? {} : { PidsLimit: pids }),
    ...(resources.has('MemorySwappiness') ? { MemorySwappiness: resources.number('MemorySwappiness') } : {}),
    ...(log.text('Name', '') === ''
      ? {}
      : { LogConfig: { Type: log.text('Name'), Config: log.textMap('Options') } }),
  }
}

/** Maps the engine options to their swarm names. The caller distributes them over the parts of the `TaskTemplate`. */
const writeOptions = (options: Options): JsonMap => {
  const { Init, OomScoreAdj, PidsLimit, MemorySwappiness, LogConfig } = options as Readonly<
    Record<string, Json | undefined>
  >
  const { Type, Config } = (LogConfig ?? {}) as JsonMap
  return omitEmpty({
    Init: Init === false ? null : true,
    OomScoreAdj,
    Pids: PidsLimit,
    MemorySwappiness,
    LogDriver: omitEmpty({ Name: Type, Options: Config }),
  })
}

const NANOCPUS_PER_MILLI = 1_000_000

type Amounts = Pick<ContainerSpec, 'resources' | 'limits'>

const amountsOf = (fields: DocumentReader): Resources => ({
  cpuMillis: Math.round(fields.number('NanoCPUs', 0) / NANOCPUS_PER_MILLI),
  memoryBytes: fields.number('MemoryBytes', 0),
})

/**
 * In Docker, a task without a limit may exceed its reservation. In Tutti, the reservation is also the limit unless the
 * spec sets another.
 */
const readResources = (fields: DocumentReader): Amounts => {
  const resources = amountsOf(fields.map('Reservations'))
  const limit = amountsOf(fields.map('Limits'))
  const limits = {
    ...(limit.cpuMillis === resources.cpuMillis ? {} : { cpuMillis: limit.cpuMillis }),
    ...(limit.memoryBytes === resources.memoryBytes ? {} : { memoryBytes: limit.memoryBytes }),
  }
  return { resources, ...(Object.keys(limits).length > 0 ? { limits } : {}) }
}

const fieldsOf = ({ cpuMillis, memoryBytes }: Resources): JsonMap =>
  omitEmpty({ NanoCPUs: cpuMillis * NANOCPUS_PER_MILLI || null, MemoryBytes: memoryBytes || null })

const writeResources = ({ resources, limits }: Amounts): JsonMap =>
  omitEmpty({ Limits: fieldsOf({ ...resources, ...limits }), Reservations: fieldsOf(resources) })

const NANOS_PER_MS = 1_000_000

/** Reads a duration, which Docker expresses in nanoseconds. */
export const msOf = (fields: DocumentReader, name: string, absentMs: number): number =>
  Math.round(fields.number(name, absentMs * NANOS_PER_MS) / NANOS_PER_MS)
export const nanosOf = (ms: number): number => ms * NANOS_PER_MS

/**
 * Returns the pod's main container. A swarm service has one container, so clients do not see sidecars or init
 * containers.
 */
export const mainOf = ({ containers }: Pick<PodTemplate, 'containers'>): ContainerSpec | undefined =>
  containers.find(({ role }) => role === undefined) ?? containers[0]
