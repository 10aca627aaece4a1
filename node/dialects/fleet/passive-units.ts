/**
 * Passive units, which run nothing themselves and are stored as objects instead of workloads: templates, and the timers
 * and sockets (triggers) that activate services.
 */
import { type ClusterObject, defineKind, type Workload } from '../../../scheduler/index.ts'
import type { DialectDeps } from '../../api/dialect.ts'
import { checkFields } from '../../api/manifests/fields.ts'
import { type Json, type JsonMap, mapOf } from '../../api/manifests/json.ts'
import { renderDocument } from '../../api/manifests/shared-workload.ts'
import { transaction } from '../../api/operations/operation.ts'
import { ownName } from '../../api/requests/access.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import { conflict, Failure, invalid } from '../../diagnostics/errors.ts'
import { stopUnit } from './stop.ts'
import { withCurrentRules } from './units/earlier-rules.ts'
import {
  checkStarted,
  checkTrigger,
  isTrigger,
  mergeTriggers,
  serviceOfTemplate,
  startedBy,
} from './units/files.ts'
import { optionsOf, toDocument, type UnitOption, type UnitState } from './units/syntax/document.ts'
import { parseUnitName, type UnitName } from './units/syntax/names.ts'
import { UNCHECKED_UNITS, UNITS } from './units/translation.ts'
import { listWarnings } from './units/warnings.ts'
import { hashOf } from './view.ts'

const UNIT_KIND = defineKind<JsonMap>('fleet-unit', UNITS.name)

export type Passive = { readonly row: ClusterObject; readonly document: JsonMap }

export const isPassive = ({ type, isTemplate }: UnitName): boolean => isTemplate || isTrigger(type)

/**
 * The timer and socket directives in a service's document. They are preserved when a client replaces only the service
 * unit.
 */
export const triggersOf = (workload: Workload | undefined): JsonMap => {
  const { timer, socket } = (workload === undefined ? {} : renderDocument(UNITS, workload)) as JsonMap
  return { ...(timer ? { timer } : {}), ...(socket ? { socket } : {}) }
}

/** Validates a passive unit, and returns its warnings. Throws E_INVALID. */
const checkPassive = (name: UnitName, document: JsonMap): readonly string[] => {
  if (name.type === 'service') {
    // Validate a template through a sample instance.
    const instance = { ...document, name: name.full.replace('@', '@1') }
    UNITS.read(instance, null)
    return [...checkFields(UNITS.fields, instance).warnings, ...listWarnings(instance)]
  }
  const lines = { socket: mapOf(document.sections, 'Socket'), timer: mapOf(document.sections, 'Timer') }
  return [...checkTrigger(document), ...checkFields(UNITS.fields, lines).warnings]
}

/** False if an earlier version stored the unit, and the current limits reject it. */
const isReadable = (document: JsonMap): boolean => {
  try {
    UNITS.read(document, null)
    return true
  } catch (thrown) {
    if (thrown instanceof Failure) return false
    throw thrown
  }
}

export const passiveUnits = (deps: DialectDeps) => {
  const { gateway, operations } = deps
  const { workloads } = operations
  const units = operations.store(UNIT_KIND)
  const toPassive = (row: ClusterObject): Passive => ({ row, document: UNIT_KIND.documentOf(row) ?? {} })

  const find = ({ full }: UnitName, request: ApiRequest): Passive | null => {
    const row = units.get(request, full)
    return row === undefined ? null : toPassive(row)
  }

  const list = (request: ApiRequest): readonly Passive[] => units.list(request).map(toPassive)

  /**
   * Handles a socket with Accept=yes. The workload that serves its connections is created when the socket starts, and
   * removed when it stops.
   */
  const triggerTemplate = async (
    request: ApiRequest,
    template: UnitName,
    socket: { readonly name: UnitName; readonly document: JsonMap },
    isOn: boolean,
  ): Promise<readonly string[]> => {
    const found = find(template, request)
    if (found === null) {
      if (!isOn) return []
      throw conflict({
        message: `${socket.name.full} starts ${template.full}, which does not exist`,
        try: `submit ${template.full} first`,
      })
    }
    const { name, document } = serviceOfTemplate(found.document)
    const state = gateway.state()
    if (!isOn) {
      if (state.workloads.has(ownName(name.workload, request.caller)))
        await workloads.remove.run(request, { name: name.workload })
      return []
    }
    const { warnings } = await workloads.applyDocument.run(request, {
      name: name.workload,
      document: {
        ...withCurrentRules(document),
        desiredState: 'launched',
        socket: mergeTriggers('socket', [socket]),
      },
      translation: UNITS,
      lock: null,
      hasCommands: true,
    })
    return warnings
  }

  /**
   * Starts or stops a timer or socket. Starting adds its directives to the service's document. Stopping removes them,
   * and stops the service if no trigger of this type remains. Returns the warnings.
   */
  const setTrigger = async (
    request: ApiRequest,
    name: UnitName,
    stored: JsonMap,
    isOn: boolean,
  ): Promise<readonly string[]> => {
    if (name.isTemplate || !isTrigger(name.type)) return []
    const { type } = name
    const started = startedBy(name, type, stored)
    if (isOn) checkStarted(name, started)
    const service = parseUnitName(started)
    if (service.isTemplate) return triggerTemplate(request, service, { name, document: stored }, isOn)
    const state = gateway.state()
    const workloadOf = (unit: string): string => ownName(parseUnitName(unit).workload, request.caller)
    const workload = state.workloads.get(workloadOf(started))
    if (workload === undefined) {
      if (!isOn) return []
      throw conflict({
        message: `${name.full} starts ${service.full}, which does not exist`,
        try: `submit ${service.full} first`,
      })
    }
    const others = list(request)
      .filter(({ document }) => document.desiredState === 'launched')
      .map(({ document }) => ({ name: parseUnitName(String(document.name)), document }))
      .filter(
        other =>
          other.name.type === type &&
          other.name.full !== name.full &&
          workloadOf(startedBy(other.name, type, other.document)) === workload.spec.name,
      )
    const triggers = isOn ? [...others, { name, document: stored }] : others
    const isTriggered = triggers.length > 0
    const { [type]: _previous, ...document } = withCurrentRules(renderDocument(UNITS, workload) as JsonMap)
    const next = { ...document, ...(isTriggered ? { [type]: mergeTriggers(type, triggers) } : {}) }
    if (!isOn && !isReadable(next)) {
      await stopUnit(deps, request, workload)
      return []
    }
    const { kind } = UNITS.read(next, null)
    // A workload cannot change between batch and service, so it is recreated. Starting a trigger must not do that to a
    // running service.
    if (kind !== workload.spec.kind) {
      if (!workload.stopped && isOn)
        throw conflict({ message: `${service.full} is running`, try: `fleetctl stop ${service.full}` })
      await workloads.remove.run(request, { name: service.workload })
    }
    const { warnings } = await workloads.applyDocument.run(request, {
      name: service.workload,
      document: next,
      translation: isOn ? UNITS : UNCHECKED_UNITS,
      lock: null,
      hasCommands: true,
      ...(isTriggered ? {} : { stopped: true }),
    })
    return warnings
  }

  const put = async (
    request: ApiRequest,
    name: UnitName,
    { options, state }: { readonly options: readonly UnitOption[] | null; readonly state: UnitState | null },
  ): Promise<{ readonly isNew: boolean; readonly warnings: readonly string[] }> => {
    const before = find(name, request)
    if (name.isTemplate && state !== null && state !== 'inactive')
      throw invalid({
        message: `${name.full} is a template`,
        try: `start an instance of it: ${name.prefix}@1.${name.type}`,
      })
    if (options === null && before === null) throw conflict('unit does not exist and options field empty')
    const desired = state ?? (before?.document.desiredState as UnitState | undefined) ?? 'inactive'
    const document =
      options === null
        ? { ...before!.document, desiredState: desired }
        : toDocument(name.full, desired, options)
    // Stopping skips validation, because the unit may come from a version that accepted more.
    const own = options === null && desired !== 'launched' ? [] : checkPassive(name, document)
    const wasOn = before?.document.desiredState === 'launched'
    const { result: serviceWarnings } = await transaction(deps, request, async () => {
      const isOn = desired === 'launched'
      const warnings = isOn || wasOn ? await setTrigger(request, name, document, isOn) : []
      await units.put(request, { name: name.full, document })
      return warnings
    })
    return { isNew: before === null, warnings: [...own, ...serviceWarnings] }
  }

  const remove = async (request: ApiRequest, name: UnitName): Promise<void> => {
    const stored = find(name, request)
    await transaction(deps, request, async () => {
      if (stored?.document.desiredState === 'launched')
        await setTrigger(request, name, stored.document, false)
      await units.remove(request, name.full)
    })
  }

  return { find, list, put, remove }
}

export const viewPassive = ({ row, document }: Passive): JsonMap => ({
  name: row.spec.name,
  desiredState: document.desiredState ?? 'inactive',
  currentState: document.desiredState ?? 'inactive',
  options: optionsOf(document) as unknown as Json,
})

/** Empty until the unit is loaded. A template is never loaded. */
export const passiveStates = ({ row, document }: Passive): readonly JsonMap[] => {
  const { desiredState } = document
  if (desiredState !== 'launched' && desiredState !== 'loaded') return []
  const isOn = desiredState === 'launched'
  return [
    {
      name: row.spec.name,
      hash: hashOf(optionsOf(document)),
      machineID: '',
      systemdLoadState: 'loaded',
      systemdActiveState: isOn ? 'active' : 'inactive',
      systemdSubState: isOn ? (row.spec.name.endsWith('.timer') ? 'waiting' : 'listening') : 'dead',
    },
  ]
}
