/** Translates the body of `POST /containers/create` into the spec of a single-container workload. Pure. */
import type {
  ContainerSpec,
  PodTemplate,
  RestartPolicy,
  WorkloadSpec,
} from '../../../../../scheduler/index.ts'
import { parseEnv } from '../../../../api/manifests/docker-flags.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { type CreateContext, contextFromSpec } from './context.ts'
import { readReported } from './health.ts'
import { readMounts } from './mounts.ts'
import { readNetworking } from './networks.ts'
import { readSwarmRules, type SwarmPlacement } from './placement.ts'
import { readPorts } from './ports.ts'
import { readOptions, readResources } from './resources.ts'
import { readSecurity } from './security.ts'

const MS_PER_SECOND = 1_000
/** Docker's restart backoff. */
const BACKOFF = { backoffMs: 100, backoffMsMax: 60_000 } as const
/** A valid placeholder name, which `applyDocument` replaces. */
const NAME_UNKNOWN = 'container'

/** Argument arrays that Docker clients may also send as a single string. */
const ARGV_FIELDS = ['Cmd', 'Entrypoint', 'Shell']

export const readContainer = (
  document: Json,
  current: WorkloadSpec | null,
  context: CreateContext = contextFromSpec(current),
): WorkloadSpec => {
  const body = new DocumentReader(normalizeArgv(document))
  const host = body.map('HostConfig')
  const { place, ...swarm } = readPlacement(body, host, context)
  return {
    name: current?.name ?? NAME_UNKNOWN,
    kind: 'service',
    count: 1,
    pod: {
      labels: body.textMap('Labels'),
      containers: [readMain(body, host, context, current?.pod.containers[0])],
      ...readNames(body),
      ...readNetworking(body, host, context),
      keepContainers: true,
    },
    place: { strategy: 'spread', spread: [], maxPerNode: null, ...place },
    restart: readRestart(host.map('RestartPolicy')),
    update: { parallelism: 1, order: 'stop-first', onFailure: 'continue' },
    ...swarm,
    ...(host.flag('AutoRemove') ? { ttlAfterEndMs: 0 } : {}),
  }
}

/**
 * Reads classic Swarm's scheduling expressions from the labels. `docker create` has already moved those in environment
 * variables to the labels.
 */
const readPlacement = (
  body: DocumentReader,
  host: DocumentReader,
  { workloadName, sharesDirectories }: CreateContext,
): Pick<SwarmPlacement, 'place' | 'unreachable'> => {
  const volumesFrom = host.texts('VolumesFrom').filter(text => {
    const name = text.replace(/:.*$/s, '')
    return name !== '' && sharesDirectories(name)
  })
  const { place, unreachable } = readSwarmRules(
    { env: [], labels: body.textMap('Labels'), volumesFrom },
    workloadName,
  )
  return { place, ...(unreachable === undefined ? {} : { unreachable }) }
}

export const normalizeArgv = (document: Json): Json => {
  if (typeof document !== 'object' || document === null || Array.isArray(document)) return document
  const entries = Object.entries(document as JsonMap)
  return Object.fromEntries(
    entries.map(([name, value]) => [
      name,
      ARGV_FIELDS.includes(name) && typeof value === 'string' ? [value] : value,
    ]),
  )
}

const readMain = (
  body: DocumentReader,
  host: DocumentReader,
  context: CreateContext,
  current: ContainerSpec | undefined,
): ContainerSpec => {
  const entrypoint = body.texts('Entrypoint')
  return {
    name: current?.name ?? 'main',
    image: body.text('Image', ''),
    command: body.texts('Cmd'),
    env: parseEnv(body.texts('Env')),
    ports: readPorts(body, host, current?.ports ?? []),
    health: readReported(body.map('Healthcheck'), body.texts('Shell')),
    ...readResources(host),
    // `['']` clears the image's entrypoint.
    ...(body.has('Entrypoint') ? { entrypoint: entrypoint[0] === '' ? [] : entrypoint } : {}),
    ...omitUnset({
      workingDir: body.text('WorkingDir', ''),
      user: body.text('User', ''),
      groups: host.texts('GroupAdd'),
      stopSignal: parseSignal(body.text('StopSignal', '')),
      tty: body.flag('Tty') && (true as const),
      stdin: body.flag('OpenStdin') && (body.flag('StdinOnce') ? 'once' : 'open'),
      mounts: readMounts(body, host, context),
      ulimits: readUlimits(host),
      security: readSecurity(host),
      dockerOptions: readOptions(host),
    }),
  } as ContainerSpec
}

/** Linux signal names, ordered by number. */
const SIGNALS =
  'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS'.split(
    ' ',
  )

/** Normalizes `SIGTERM`, `term` or `15` to `SIGTERM`. */
const parseSignal = (text: string): string => {
  if (text === '') return ''
  const name = /^\d+$/.test(text) ? SIGNALS[Number(text) - 1] : text.toUpperCase().replace(/^SIG/, '')
  if (name === undefined || !(SIGNALS.includes(name) || /^RTM(?:IN|AX)/.test(name)))
    throw invalid(`Invalid signal: ${text}`)
  return `SIG${name}`
}

export const readUlimits = (host: DocumentReader): NonNullable<ContainerSpec['ulimits']> =>
  Object.fromEntries(
    host
      .maps('Ulimits')
      .map(limit => [limit.text('Name'), [limit.number('Soft', 0), limit.number('Hard', 0)]]),
  )

const readNames = (body: DocumentReader): Partial<PodTemplate> => {
  const hostname = [body.text('Hostname', ''), body.text('Domainname', '')].filter(Boolean).join('.')
  return {
    ...(hostname === '' ? {} : { hostname }),
    ...(body.has('StopTimeout') ? { stopGraceMs: body.number('StopTimeout') * MS_PER_SECOND } : {}),
  }
}

const POLICIES: Readonly<Record<string, RestartPolicy['policy']>> = {
  '': 'never',
  no: 'never',
  always: 'always',
  'unless-stopped': 'always',
  'on-failure': 'on-failure',
}

const readRestart = (fields: DocumentReader): RestartPolicy => {
  const name = fields.text('Name', '')
  const policy = Object.hasOwn(POLICIES, name) ? POLICIES[name] : undefined
  if (policy === undefined) throw invalid(`invalid restart policy '${name}'`)
  return { policy, ...BACKOFF, attemptsMax: fields.number('MaximumRetryCount', 0) || null }
}
