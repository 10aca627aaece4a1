/** Parses the settings of a service that apply both to containers and to commands on the node. Pure. */

import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import type { Json } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { parseUnitName, type UnitName } from '../syntax/names.ts'
import { Section } from '../syntax/section.ts'
import { startsTemplate } from '../triggers/sockets.ts'

/** systemd's defaults. */
export const DEFAULTS = { restartMs: 100, stopMs: 90_000 } as const
/** The longest grace period that a pod may have. */
const STOP_MS_MAX = 86_400_000

const TYPES = ['simple', 'exec', 'oneshot', 'notify', 'notify-reload', 'dbus', 'idle', 'forking'] as const
const RESTART_MODES = ['no', 'always', 'on-failure', 'on-abnormal', 'on-abort', 'on-watchdog'] as const

export type Service = {
  readonly name: UnitName
  readonly unit: Section
  readonly service: Section
  readonly fleet: Section
  readonly timer: Section
  readonly socket: Section
  readonly type: (typeof TYPES)[number]
  readonly restart: {
    readonly mode: (typeof RESTART_MODES)[number]
    readonly delayMs: number
    readonly attemptsMax: number | null
  }
  readonly stopMs: number
  readonly isScheduled: boolean
  /**
   * Socket activation: the service starts on the first connection, or once for each connection. Null without a socket.
   */
  readonly activation: 'first' | 'each' | null
  /**
   * Whether Tutti generated the document for a workload from another API. systemd's defaults must not change such a
   * workload.
   */
  readonly isWritten: boolean
}

const readChoice = <Choice extends string>(
  service: Section,
  name: string,
  choices: readonly Choice[],
  fallback: Choice,
): Choice => {
  const text = service.text(name) ?? fallback
  const found = choices.find(choice => choice === text)
  if (found === undefined) throw invalid(`${name} must be one of ${choices.join(', ')}, got "${text}"`)
  return found
}

/** `TimeoutSec` sets both timeouts. Zero and `infinity` mean no limit. */
const readTimeout = (service: Section, own: string): number | null => {
  const name = service.text(own) === null ? 'TimeoutSec' : own
  const ms = service.text(name) === 'infinity' ? 0 : service.ms(name)
  return ms === 0 ? Number.POSITIVE_INFINITY : ms
}

/** Null if there is no timeout. Unlike systemd, Tutti has none by default. */
export const startTimeoutMsOf = (service: Section): number | null => {
  const ms = readTimeout(service, 'TimeoutStartSec')
  return ms !== null && ms <= Number.MAX_SAFE_INTEGER ? ms : null
}

/** Throws E_INVALID. */
export const readService = (document: Json): Service => {
  const reader = new DocumentReader(document)
  const name = parseUnitName(reader.text('name'))
  const sections = reader.map('sections')
  const service = new Section(sections.map('Service'), name)
  const socket = new Section(reader.map('socket'), null)
  const hasSocket = reader.map('socket').names().length > 0
  return {
    name,
    unit: new Section(sections.map('Unit'), name),
    service,
    fleet: new Section(sections.map('X-Fleet'), name),
    timer: new Section(reader.map('timer'), null),
    socket,
    type: readChoice(service, 'Type', TYPES, service.commands('ExecStart').length > 0 ? 'simple' : 'oneshot'),
    restart: {
      mode: readChoice(service, 'Restart', RESTART_MODES, 'no'),
      delayMs: service.ms('RestartSec') ?? DEFAULTS.restartMs,
      attemptsMax: service.integer('StartLimitBurst'),
    },
    stopMs: Math.min(readTimeout(service, 'TimeoutStopSec') ?? DEFAULTS.stopMs, STOP_MS_MAX),
    isScheduled: reader.map('timer').names().length > 0,
    activation: hasSocket ? (startsTemplate(socket) ? 'each' : 'first') : null,
    isWritten: !reader.has('order'),
  }
}
