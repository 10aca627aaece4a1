/** Combines a service unit with its timers and sockets into one workload. Pure. */
import type { WorkloadSpec } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { checkFields } from '../../../api/manifests/fields.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { TRIGGER_FIELDS } from './fields.ts'
import { toDocument } from './syntax/document.ts'
import { readUnitFile } from './syntax/file.ts'
import { parseUnitName, type UnitName } from './syntax/names.ts'
import { Section } from './syntax/section.ts'
import { UNITS } from './translation.ts'
import { mergeSockets, startsTemplate } from './triggers/sockets.ts'
import { checkTimer } from './triggers/timers.ts'
import { listWarnings } from './warnings.ts'

/**
 * Triggers are units that activate a service. Each type has its section, and the directive in that section that names
 * the service.
 */
const TRIGGERS = { timer: ['Timer', 'Unit'], socket: ['Socket', 'Service'] } as const
type TriggerType = keyof typeof TRIGGERS
export const isTrigger = (type: string): type is TriggerType => Object.hasOwn(TRIGGERS, type)

export type Unit = {
  readonly name: UnitName
  readonly document: JsonMap
  /** The service that a timer or socket activates. Null if this unit is a service. */
  readonly starts: string | null
}

/** Returns the name of the service that a timer or socket activates. A socket with Accept=yes activates a template. */
export const startedBy = (name: UnitName, type: TriggerType, { sections }: JsonMap): string => {
  const [section, field] = TRIGGERS[type]
  const lines = new Section(new DocumentReader(mapOf(sections, section)), name)
  const other = lines.text(field)
  if (other !== null) return other
  return type === 'socket' && startsTemplate(lines) ? `${name.prefix}@.service` : `${name.workload}.service`
}

/**
 * Derives the service that serves the connections of a template: `echo@.service` becomes `echo.service`. Throws
 * E_INVALID.
 */
export const serviceOfTemplate = (
  template: JsonMap,
): { readonly name: UnitName; readonly document: JsonMap } => {
  const { full, prefix } = parseUnitName(String(template.name))
  const lines = Object.values(mapOf(template.sections, 'Service')).flat()
  if (lines.some(line => /%[iI]/.test(String(line).replaceAll('%%', ''))))
    throw invalid({
      message: `${full} uses %i, which differs for each connection`,
      try: 'the variables REMOTE_ADDR and REMOTE_PORT',
    })
  const name = parseUnitName(`${prefix}.service`)
  return { name, document: { ...template, name: name.full } }
}

/** Throws E_INVALID. */
export const checkStarted = ({ full }: UnitName, started: string): void => {
  if (parseUnitName(started).type !== 'service')
    throw invalid({ message: `${full} may only start a service, got ${started}`, try: 'a .service unit' })
}

/** Throws E_INVALID. */
export const parseUnit = (name: UnitName, text: string): Unit => {
  const document = toDocument(name.full, 'launched', readUnitFile(text))
  if (name.type === 'service') return { name, document, starts: null }
  if (isTrigger(name.type)) {
    const starts = startedBy(name, name.type, document)
    checkStarted(name, starts)
    return { name, document, starts }
  }
  throw invalid({
    message: `${name.full} is not supported: the unit types are service, timer and socket`,
    try: 'instead of a mount unit, use a volume (tutti help volumes)',
  })
}

/** Merges the directives of all timers, or of all sockets, of one service. Throws E_INVALID. */
export const mergeTriggers = (type: TriggerType, units: readonly Omit<Unit, 'starts'>[]): JsonMap => {
  if (type === 'socket') return mergeSockets(units)
  const lines = new Map<string, readonly string[]>()
  for (const { name, document } of units) {
    const own = new DocumentReader(mapOf(document.sections, TRIGGERS[type][0]))
    const section = new Section(own, name)
    checkTimer(section)
    for (const field of own.names()) lines.set(field, [...(lines.get(field) ?? []), ...section.list(field)])
  }
  return Object.fromEntries(lines)
}

/** Validates the `[Unit]` section of a timer or socket, and returns its warnings. Throws E_INVALID. */
export const checkTrigger = ({ sections }: JsonMap): readonly string[] =>
  checkFields(TRIGGER_FIELDS, { Unit: mapOf(sections, 'Unit') }).warnings

/**
 * Translates a service with its timers and sockets into a workload, with warnings about directives that have no effect.
 * Throws E_INVALID.
 */
export const translateUnits = (
  service: Unit,
  triggers: readonly Unit[],
): { readonly spec: WorkloadSpec; readonly warnings: readonly string[] } => {
  const lines = Object.keys(TRIGGERS)
    .filter(isTrigger)
    .flatMap(type => {
      const units = triggers.filter(({ name }) => name.type === type)
      return units.length === 0 ? [] : [[type, mergeTriggers(type, units)] as const]
    })
  const own = service.name.isTemplate ? serviceOfTemplate(service.document) : service
  const { document, warnings } = checkFields(UNITS.fields, { ...own.document, ...Object.fromEntries(lines) })
  return {
    spec: UNITS.read(document, null),
    warnings: [
      ...warnings,
      ...listWarnings(document),
      ...triggers.flatMap(each => checkTrigger(each.document)),
    ],
  }
}
