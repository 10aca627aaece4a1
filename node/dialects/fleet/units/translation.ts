/** Translates between the document of a fleet unit and a workload spec. */
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'
import { fieldTable } from '../../../api/manifests/fields.ts'
import { type Json, omitEmpty } from '../../../api/manifests/json.ts'
import { byPrefix, mergeRules } from '../../../api/manifests/merge.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { readByEarlierRules, usesEarlierRules } from './earlier-rules.ts'
import { UNIT_FIELDS } from './fields.ts'
import { readDependencies, writeDependencies } from './service/dependencies.ts'
import { writeDockerRun } from './service/docker-run.ts'
import { isGlobal, readPlace, writePlace } from './service/place.ts'
import { BASE_ENV, NODE_INFO, readProgram, ULIMITS } from './service/program.ts'
import { DEFAULTS, readService, type Service } from './service/service.ts'
import { writeWords } from './syntax/words.ts'
import { readSockets, writeSockets, writeStreams } from './triggers/sockets.ts'
import { readTimer, writeTimer } from './triggers/timers.ts'
import { listWarnings } from './warnings.ts'

/**
 * The cap of the restart backoff. systemd restarts after a constant delay (`RestartSec`). Tutti starts with that delay
 * and increases it up to this cap, so that a crash-looping service does not keep its node busy.
 */
const RESTART_MS_MAX = 1_000

const policyOf = (
  { restart: { mode }, activation }: Service,
  image: string | null,
): WorkloadSpec['restart']['policy'] => {
  // A socket-activated service starts again on the next connection.
  if (mode === 'always' || activation !== null) return 'always'
  if (mode === 'no' || mode === 'on-watchdog') return 'never'
  // For on-abort and on-abnormal, the generated script restarts a command after a crash. A container has no script, so
  // it uses on-failure.
  return mode === 'on-failure' || image !== null ? 'on-failure' : 'never'
}

const readUnit = (document: Json, current: WorkloadSpec | null): WorkloadSpec => {
  const unit = readService(document)
  const { name, fleet, restart } = unit
  const schedule = readTimer(unit.timer)
  const sockets = readSockets(unit.socket, unit.service)
  const { container, pod, remains } = readProgram(unit)
  const isBatch = (unit.type === 'oneshot' || schedule !== null) && unit.activation !== 'each' && !remains
  return {
    name: name.workload,
    kind: isGlobal(fleet) ? 'global' : isBatch ? 'batch' : 'service',
    count: 1,
    pod: {
      labels: {},
      containers: [
        {
          name: current?.pod.containers[0]?.name ?? 'main',
          health: null,
          ...container,
          ...(sockets === null ? {} : withSockets(container.image, sockets)),
        },
      ],
      stopGraceMs: unit.stopMs,
      ...pod,
    },
    // Units depend on files of their machine, so they are never rebalanced.
    place: { strategy: 'spread', spread: [], maxPerNode: null, rebalance: false, ...readPlace(fleet, name) },
    restart: {
      policy: policyOf(unit, container.image),
      backoffMs: restart.delayMs,
      backoffMsMax: Math.max(RESTART_MS_MAX, restart.delayMs),
      attemptsMax: restart.attemptsMax,
    },
    update: { parallelism: 1, order: 'stop-first' },
    ...readDependencies(unit),
    ...(schedule === null ? {} : { schedule }),
  }
}

const withSockets = (image: string | null, sockets: Partial<ContainerSpec>): Partial<ContainerSpec> => {
  if (image === null) return sockets
  throw invalid({
    message: 'docker run does not support socket activation',
    try: 'use docker run -p, and remove the socket unit',
  })
}

/** The `Environment` values that come from the node, such as `WHERE=%H`. */
const nodeVariablesOf = ({ envFrom = [] }: ContainerSpec): readonly string[] =>
  envFrom.flatMap(source => {
    if (!('podInfo' in source) || BASE_ENV.some(given => given.name === source.name)) return []
    const specifier = Object.entries(NODE_INFO).find(([, info]) => info === source.podInfo)?.[0]
    return specifier === undefined ? [] : [`${source.name}=%${specifier}`]
  })

const writeUnit = (spec: WorkloadSpec): Json => {
  const { name, kind, pod, place, restart, schedule } = spec
  const [container] = pod.containers
  const full = `${name}.service`
  if (container === undefined) return { name: full }
  const { image, env, resources, limits = {}, stopSignal, hooks } = container
  const seconds = (ms: number | undefined, fallback: number): readonly string[] =>
    ms === undefined || ms === fallback ? [] : [`${ms / 1_000}s`]
  const lines = (value: string | null | undefined): readonly string[] =>
    value ? [value.replaceAll('%', '%%')] : []
  const [user = '', group] = (container.user ?? '').split(':')
  const hookLine = (hook: NonNullable<ContainerSpec['hooks']>['preStop']): readonly string[] =>
    hook !== undefined && 'command' in hook ? [writeWords(hook.command)] : []
  const own =
    image === null
      ? {
          ExecStart: [writeWords(container.command)],
          ExecStartPost: hookLine(hooks?.postStart),
          ExecStop: hookLine(hooks?.preStop),
          Environment: [
            ...Object.entries(env).map(pair => writeWords([pair.join('=')]).replaceAll('$$', '$')),
            ...nodeVariablesOf(container),
          ],
          User: lines(user),
          Group: lines(group),
          SupplementaryGroups: (container.groups ?? []).flatMap(lines),
          ...writeStreams(container),
          WorkingDirectory: lines(container.workingDir),
          MemoryLimit: resources.memoryBytes ? [String(resources.memoryBytes)] : [],
          CPUQuota: limits.cpuMillis ? [`${limits.cpuMillis / 10}%`] : [],
          ...Object.fromEntries(
            Object.entries(ULIMITS).map(([field, limit]) => {
              const found = container.ulimits?.[limit]
              return [
                field,
                found === undefined ? [] : [found.map(each => (each < 0 ? 'infinity' : each)).join(':')],
              ]
            }),
          ),
        }
      : { ExecStart: [writeWords(writeDockerRun(container, pod), container.expandVariables)] }
  return {
    name: full,
    ...omitEmpty<Json>({ timer: writeTimer(schedule), socket: writeSockets(spec) }),
    sections: omitEmpty<Json>({
      Unit: writeDependencies(spec),
      Service: omitEmpty<Json>({
        ...own,
        Type: kind === 'batch' && schedule === undefined ? ['oneshot'] : [],
        Restart: restart.policy === 'never' ? [] : [restart.policy],
        RestartSec: seconds(restart.backoffMs, DEFAULTS.restartMs),
        StartLimitBurst: restart.attemptsMax === null ? [] : [String(restart.attemptsMax)],
        TimeoutStopSec: seconds(pod.stopGraceMs, DEFAULTS.stopMs),
        KillSignal: lines(stopSignal),
      }),
      'X-Fleet': omitEmpty<Json>({ ...writePlace(place), Global: kind === 'global' ? ['true'] : [] }),
    }),
  }
}

export const UNITS: Translation = {
  name: 'fleet',
  fields: UNIT_FIELDS,
  rules: mergeRules({ 'sections.Service.Environment': byPrefix('=') }),
  read: (document, current) =>
    current !== null && usesEarlierRules(document)
      ? readByEarlierRules(document, current, { read: readUnit, write: writeUnit })
      : readUnit(document, current),
  warningsOf: listWarnings,
  write: writeUnit,
}

/**
 * Skips the field checks, for a write that only removes something. Such a write must succeed even if this version
 * rejects the stored directives.
 */
export const UNCHECKED_UNITS: Translation = {
  ...UNITS,
  fields: fieldTable({ '*': 'stored' }),
  warningsOf: () => [],
}

/** Stores the document, and leaves the spec unchanged. */
export const UNCHANGED_UNITS: Translation = {
  ...UNCHECKED_UNITS,
  read: (document, current) => current ?? readUnit(document, null),
}
