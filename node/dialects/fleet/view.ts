/** Renders workloads as fleet units, and pod states as systemd states. Pure. */
import { createHash } from 'node:crypto'
import { isReady, type Pod, podsOfWorkload, type State, type Workload } from '../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../api/manifests/json.ts'
import { renderDocument } from '../../api/manifests/shared-workload.ts'
import { optionsOf, type UnitOption, type UnitState } from './units/syntax/document.ts'
import { machineOf } from './units/syntax/names.ts'
import { UNITS } from './units/translation.ts'

const unitNameOf = ({ spec }: Workload): string => `${spec.name}.service`

const isTerminated = ({ state }: Pod): boolean => /^(?:succeeded|failed|stopped|lost)$/.test(state)

/** The pods to report: the active ones, or the last one if all have terminated. */
const reportedPods = (state: State, { spec: { name } }: Workload): readonly Pod[] => {
  const all = podsOfWorkload(state, name).filter(pod => pod.state !== 'lost')
  const live = all.filter(pod => !isTerminated(pod))
  return live.length > 0 ? live : all.slice(-1)
}

/** The SHA-1 of the unit as a serialized unit file. Clients compare units by this hash. */
export const hashOf = (options: readonly UnitOption[]): string => {
  const sections = Map.groupBy(options, ({ section }) => section)
  const text = [...sections]
    .map(
      ([section, lines]) => `[${section}]\n${lines.map(({ name, value }) => `${name}=${value}\n`).join('')}`,
    )
    .join('\n')
  return createHash('sha1').update(text).digest('hex')
}

export const desiredOf = (workload: Workload): UnitState => {
  if (!workload.stopped) return 'launched'
  const { desiredState } = renderDocument(UNITS, workload) as JsonMap
  return desiredState === 'inactive' ? 'inactive' : 'loaded'
}

export const optionsOfWorkload = (workload: Workload): readonly UnitOption[] =>
  optionsOf(renderDocument(UNITS, workload))

/**
 * How long a stopped unit is still reported as launched. `fleetctl restart` stops a unit and then waits to see it
 * launched, so a stop must not be visible at once.
 */
const STOP_DELAY_MS = 1_500

export const viewUnit = (state: State, workload: Workload, nowMs: number): JsonMap => {
  const pods = reportedPods(state, workload)
  const desiredState = desiredOf(workload)
  const runs =
    pods.some(pod => !isTerminated(pod)) ||
    (pods.length > 0 && nowMs - (workload.modifiedAtMs ?? 0) < STOP_DELAY_MS)
  const currentState =
    desiredState === 'launched'
      ? pods.length > 0 || workload.spec.schedule !== undefined
        ? 'launched'
        : 'inactive'
      : runs
        ? 'launched'
        : desiredState
  const [pod] = workload.spec.kind === 'global' ? [] : pods
  return {
    name: unitNameOf(workload),
    desiredState,
    currentState,
    ...(pod === undefined || currentState === 'inactive' ? {} : { machineID: machineOf(pod.node) }),
    options: optionsOfWorkload(workload) as unknown as Json,
  }
}

/**
 * Maps a pod to systemd's active state and substate. `isHeld` marks a oneshot whose pod keeps running after its
 * commands, so that a stop can run ExecStop.
 */
const toSystemd = (pod: Pod, remains: boolean, isHeld: boolean): readonly [active: string, sub: string] => {
  switch (pod.state) {
    case 'assigned':
    case 'preparing':
    case 'starting':
      return ['activating', 'start-pre']
    case 'running':
      if (!isHeld) return ['active', 'running']
      return isReady(pod) ? ['active', 'exited'] : ['activating', 'start']
    case 'stopping':
      return ['deactivating', 'stop-sigterm']
    case 'failed':
      return ['failed', 'failed']
    case 'succeeded':
      return remains ? ['active', 'exited'] : ['inactive', 'dead']
    default:
      return ['inactive', 'dead']
  }
}

/** Returns one state for each machine that has the unit. */
export const viewStates = (state: State, workload: Workload): readonly JsonMap[] => {
  const desired = desiredOf(workload)
  const pods = reportedPods(state, workload)
  if (desired === 'inactive' && pods.every(isTerminated)) return []
  const options = optionsOfWorkload(workload)
  const common = {
    name: unitNameOf(workload),
    hash: hashOf(options),
    systemdLoadState: 'loaded',
  }
  if (pods.length === 0)
    return [{ ...common, machineID: '', systemdActiveState: 'inactive', systemdSubState: 'dead' }]
  const remains = options.some(
    ({ name, value }) => name === 'RemainAfterExit' && /^(?:1|yes|true|on)$/i.test(value),
  )
  const isOneshot =
    options.some(({ name, value }) => name === 'Type' && value === 'oneshot') ||
    !options.some(({ name }) => name === 'ExecStart')
  const isHeld = remains && isOneshot && workload.spec.pod.containers[0]?.hooks?.postStart !== undefined
  return pods.map(pod => {
    const [systemdActiveState, systemdSubState] = toSystemd(pod, remains, isHeld)
    return { ...common, machineID: machineOf(pod.node), systemdActiveState, systemdSubState }
  })
}
