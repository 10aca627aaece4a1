/** From the body of `POST /containers/create` to the spec of a workload with one container. Pure. */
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
import { placementOf, type SwarmPlacement } from '../placement/placement.ts'
import { readReported } from './health.ts'
import { readMounts } from './mounts.ts'
import { readNetworking } from './networks.ts'
import { readPorts } from './ports.ts'
import { readAmounts, readOptions } from './resources.ts'
import { readRights } from './rights.ts'
import { type Surroundings, surroundingsIn } from './surroundings.ts'

const MS_PER_SECOND = 1_000
/** As an engine has them. */
const BACKOFF = { backoffMs: 100, backoffMsMax: 60_000 } as const
/** It is valid, and `applyDocument` replaces it. */
const NAME_UNKNOWN = 'container'

/** Docker's clients may send a single word as a text for these. */
const WORD_LISTS = ['Cmd', 'Entrypoint', 'Shell']

export const readContainer = (
  document: Json,
  current: WorkloadSpec | null,
  surroundings: Surroundings = surroundingsIn(current),
): WorkloadSpec => {
  const body = new DocumentReader(withWordLists(document))
  const host = body.map('HostConfig')
  const { place, ...swarm } = readPlacement(body, host, surroundings)
  return {
    name: current?.name ?? NAME_UNKNOWN,
    kind: 'service',
    count: 1,
    pod: {
      labels: body.textMap('Labels'),
      containers: [readMain(body, host, surroundings, current?.pod.containers[0])],
      ...readNames(body),
      ...readNetworking(body, host, surroundings),
      keepContainers: true,
    },
    place: { strategy: 'spread', spread: [], maxPerNode: null, ...place },
    restart: readRestart(host.map('RestartPolicy')),
    update: { parallelism: 1, order: 'stop-first', onFailure: 'continue' },
    ...swarm,
    ...(host.flag('AutoRemove') ? { ttlAfterEndMs: 0 } : {}),
  }
}

/** The expressions of classic Swarm are in the labels: `docker create` has moved those of the variables there. */
const readPlacement = (
  body: DocumentReader,
  host: DocumentReader,
  { workloadName, sharesDirectories }: Surroundings,
): Pick<SwarmPlacement, 'place' | 'unreachable'> => {
  const volumesFrom = host.texts('VolumesFrom').filter(text => {
    const name = text.replace(/:.*$/s, '')
    return name !== '' && sharesDirectories(name)
  })
  const { place, unreachable } = placementOf(
    { env: [], labels: body.textMap('Labels'), volumesFrom },
    workloadName,
  )
  return { place, ...(unreachable === undefined ? {} : { unreachable }) }
}

export const withWordLists = (document: Json): Json => {
  if (typeof document !== 'object' || document === null || Array.isArray(document)) return document
  const entries = Object.entries(document as JsonMap)
  return Object.fromEntries(
    entries.map(([name, value]) => [
      name,
      WORD_LISTS.includes(name) && typeof value === 'string' ? [value] : value,
    ]),
  )
}

const readMain = (
  body: DocumentReader,
  host: DocumentReader,
  surroundings: Surroundings,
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
    ...readAmounts(host),
    // An empty word stands for none.
    ...(body.has('Entrypoint') ? { entrypoint: entrypoint[0] === '' ? [] : entrypoint } : {}),
    ...omitUnset({
      workingDir: body.text('WorkingDir', ''),
      user: body.text('User', ''),
      groups: host.texts('GroupAdd'),
      stopSignal: signalOf(body.text('StopSignal', '')),
      tty: body.flag('Tty') && (true as const),
      stdin: body.flag('OpenStdin') && (body.flag('StdinOnce') ? 'once' : 'open'),
      mounts: readMounts(body, host, surroundings),
      ulimits: readUlimits(host),
      security: readRights(host),
      dockerOptions: readOptions(host),
    }),
  } as ContainerSpec
}

/** By number, as Linux has them. */
const SIGNALS =
  'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS'.split(
    ' ',
  )

/** `SIGTERM`, `term`, `15` */
const signalOf = (text: string): string => {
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
