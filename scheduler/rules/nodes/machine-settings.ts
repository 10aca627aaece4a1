/** Defaults, limits and validation for the settings of the cluster autoscaler. */
import type { MachineSettings, Machines } from '../../model/machines.ts'

export const IDLE_MS_DEFAULT = 600_000
export const COOL_DOWN_MS_DEFAULT = 120_000
export const START_MS_DEFAULT = 600_000
/** The upper limit for each duration setting: one day. */
const TIME_MS_MAX = 24 * 3_600_000
const MACHINES_MAX = 10_000
const TARGET_LENGTH_MAX = 1_000
const TEXT_LENGTH_MAX = 500

/** The label of autoscaled nodes, which the autoscaler may remove. A node gets the label from its join token. */
export const ELASTIC = 'elastic'

/** The number of recent machine requests that are retained for display. The limit keeps the cluster row small. */
export const REQUESTS_MAX = 20

const TIMES = ['idleMs', 'coolDownMs', 'startMs'] as const

const isIntegerIn = (value: unknown, min: number, max: number): boolean =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max

/** Returns the first error, or null if the settings are valid. */
export const validateMachines = (settings: MachineSettings): string | null => {
  const { min, max, hook } = settings
  if (!isIntegerIn(min, 1, MACHINES_MAX)) return `min must be an integer from 1 to ${MACHINES_MAX}`
  if (!isIntegerIn(max, 1, MACHINES_MAX)) return `max must be an integer from 1 to ${MACHINES_MAX}`
  if (min > max) return `min is ${min}, and max only ${max}`
  for (const key of TIMES)
    if (settings[key] !== undefined && !isIntegerIn(settings[key], 0, TIME_MS_MAX))
      return `${key} must be a time of up to a day`
  const target = hook.type === 'webhook' ? hook.url : hook.program
  if (target.length > TARGET_LENGTH_MAX) return `the ${hook.type} is too long`
  if (hook.type === 'command')
    return /^\/[^\p{C}]+$/u.test(target)
      ? null
      : 'the command must be the absolute path of a program, without arguments'
  const url = /^https?:\/\/[^\s\p{C}]+$/iu.test(target) ? URL.parse(target) : null
  if (url === null) return 'the webhook must be a URL such as https://machines.example.org/tutti'
  return url.username === '' && url.password === '' ? null : 'the URL of the webhook must have no password'
}

/** Returns an error if the list of machine requests exceeds its size limits, or else null. */
export const validateRequests = ({ requests }: Pick<Machines, 'requests'>): string | null =>
  requests.length > REQUESTS_MAX ||
  requests.some(({ reason, problem = '' }) => Math.max(reason.length, problem.length) > TEXT_LENGTH_MAX)
    ? 'the list of requests for machines is too long'
    : null

export const truncate = (text: string): string =>
  text.length <= TEXT_LENGTH_MAX ? text : `${text.slice(0, TEXT_LENGTH_MAX - 1)}…`
