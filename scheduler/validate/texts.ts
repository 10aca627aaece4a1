/** Paths, addresses and names that several fields have. */
import { isWorkloadName } from '../names/namespace.ts'
import type { Report } from './report.ts'

/** As Linux has it. */
const FILE_PATH_LENGTH_MAX = 4_096
export const ENV_KEY = /^[A-Za-z_][A-Za-z0-9_.-]*$/
/** People use underscores, too. */
export const HOST_NAME = /^[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,251}[A-Za-z0-9_])?\.?$/
const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}$/
const HEX_GROUP = /^[0-9a-f]{1,4}$/i

export const checkAbsolutePath = (report: Report, path: string, value: string): void => {
  if (!value.startsWith('/')) report(path, `"${value}" is not an absolute path: it must start with /`)
  else checkPath(report, path, value)
}

/** Below something else, so it neither starts at the root nor leaves its folder. */
export const checkRelativePath = (report: Report, path: string, value: string): void => {
  if (value === '' || value.startsWith('/'))
    report(path, `"${value}" is not a relative path: it must not be empty or start with /`)
  else checkPath(report, path, value)
}

const checkPath = (report: Report, path: string, value: string): void => {
  if (value.split('/').includes('..')) report(path, `"${value}" must not contain ..`)
  if (value.includes('\0')) report(path, 'a path has no zero byte')
  if (value.length > FILE_PATH_LENGTH_MAX)
    report(path, `a path has at most ${FILE_PATH_LENGTH_MAX} characters`)
}

/** Of a workload, volume or config in the namespace of the workload that names it. */
export const checkReference = (report: Report, path: string, name: string): void => {
  if (name.includes('/')) report(path, `"${name}" must not have a namespace: it is in that of the workload`)
  else if (!isWorkloadName(name))
    report(path, `"${name}" is no name: it has up to 253 letters, digits and _ . : @ -`)
}

/** Docker puts in the node's address. */
const HOST_GATEWAY = 'host-gateway'

/** Of a host alias that /etc/hosts can have. The others are names of workloads. */
export const isHostAddress = (text: string): boolean => text === HOST_GATEWAY || isAddress(text)

export const isAddress = (text: string): boolean => IPV4.test(text) || isIpv6(text)

/** Up to eight groups, of which `::` replaces at least one. The last two may be an IPv4 address. */
const isIpv6 = (text: string): boolean => {
  const tail = text.slice(text.lastIndexOf(':') + 1)
  const whole = tail.includes('.') && IPV4.test(tail) ? `${text.slice(0, -tail.length)}0:0` : text
  const halves = whole.split('::')
  const groups = halves.flatMap(half => (half === '' ? [] : half.split(':')))
  if (!whole.includes(':') || halves.length > 2 || !groups.every(group => HEX_GROUP.test(group))) return false
  return halves.length === 2 ? groups.length < 8 : groups.length === 8
}
