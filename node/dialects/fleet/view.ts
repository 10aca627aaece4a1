/** Workloads as units, and how they are as systemd would say it. Pure. */
import { createHash } from 'node:crypto'
import { isReady, type Pod, podsOfWorkload, type State, type Workload } from '../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../api/manifests/json.ts'
import { renderDocument } from '../../api/manifests/shared-workload.ts'
import { optionsOf, type UnitOption, type UnitState } from './units/document.ts'
import { machineOf } from './units/names.ts'
import { UNITS } from './units/translation.ts'

export const unitNameOf = ({ spec }: Workload): string => `${spec.name}.service`

const isOver = ({ state }: Pod): boolean => /^(?:succeeded|failed|stopped|lost)$/.test(state)

/** Those that are there, else the last one. */
const shownPods = (state: State, { spec: { name } }: Workload): readonly Pod[] => {
  const all = podsOfWorkload(state, name).filter(pod => pod.state !== 'lost')
  const live = all.filter(pod => !isOver(pod))
  return live.length > 0 ? live : all.slice(-1)
}

/** As the bytes of a file have it, by which clients compare units. */
export const hashOf = (options: readonly UnitOption[]): string => {
  const sections = Map.groupBy(options, ({ section }) => section)
  const text = [...sections]
    .map(
      ([section, lines]) => `[${section}]\n${lines.map(({ name, value }) => `${name}=${value}\n`).join('')}`,
    )
    .join('\n')
  return createHash('sha1').update(text).digest('hex')
}

export const wantedState = (workload: Workload): UnitState => {
  if (!workload.stopped) return 'launched'
  const { desiredState } = renderDocument(UNITS, workload) as JsonMap
  return desiredState === 'inactive' ? 'inactive' : 'loaded'
}

export const optionsOfWorkload = (workload: Workload): readonly UnitOption[] =>
  optionsOf(renderDocument(UNITS, workload))

/** `fleetctl restart` stops a unit, and then waits until it sees it launched. So a stop must not be seen at once. */
const STOP_SHOWN_MS = 1_500

export const viewUnit = (state: State, workload: Workload, nowMs: number): JsonMap => {
  const pods = shownPods(state, workload)
  const desiredState = wantedState(workload)
  const runs =
    pods.some(pod => !isOver(pod)) ||
    (pods.length > 0 && nowMs - (workload.modifiedAtMs ?? 0) < STOP_SHOWN_MS)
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

/** `isHeld`: a oneshot whose pod runs on after its commands, so that a stop can run ExecStop. */
const activeOf = (pod: Pod, remains: boolean, isHeld: boolean): readonly [active: string, sub: string] => {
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

/** One for each machine that has the unit. */
export const viewStates = (state: State, workload: Workload): readonly JsonMap[] => {
  const wanted = wantedState(workload)
  const pods = shownPods(state, workload)
  if (wanted === 'inactive' && pods.every(isOver)) return []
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
    const [systemdActiveState, systemdSubState] = activeOf(pod, remains, isHeld)
    return { ...common, machineID: machineOf(pod.node), systemdActiveState, systemdSubState }
  })
}
