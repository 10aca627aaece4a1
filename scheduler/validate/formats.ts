/** Validates the string formats that several fields share: paths, IP addresses and names. */
import { isWorkloadName } from '../names/namespace.ts'
import type { Report } from './report.ts'

/** PATH_MAX on Linux. */
const FILE_PATH_LENGTH_MAX = 4_096
export const ENV_KEY = /^[A-Za-z_][A-Za-z0-9_.-]*$/
/** A hostname. Underscores are allowed, because they are common in practice. */
export const HOST_NAME = /^[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,251}[A-Za-z0-9_])?\.?$/
const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1?\d?\d)(?:\.(?!$)|$)){4}$/
const HEX_GROUP = /^[0-9a-f]{1,4}$/i

export const checkAbsolutePath = (report: Report, path: string, value: string): void => {
  if (!value.startsWith('/')) report(path, `"${value}" is not an absolute path: it must start with /`)
  else checkPath(report, path, value)
}

/** A relative path must neither start at the root nor escape its base directory. */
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

/** Validates a reference to a workload, volume or config, which is always in the referring workload's namespace. */
export const checkReference = (report: Report, path: string, name: string): void => {
  if (name.includes('/')) report(path, `"${name}" must not have a namespace: it is in that of the workload`)
  else if (!isWorkloadName(name))
    report(path, `"${name}" is not a valid name: it has up to 253 letters, digits and _ . : @ -`)
}

/** A special value that Docker replaces with the node's address. */
const HOST_GATEWAY = 'host-gateway'

/** Whether the target of a host alias can be written to /etc/hosts. All other targets are workload names. */
export const isHostAddress = (text: string): boolean => text === HOST_GATEWAY || isAddress(text)

export const isAddress = (text: string): boolean => IPV4.test(text) || isIpv6(text)

/**
 * An IPv6 address has eight groups, of which `::` may replace one or more. The last two groups may be written as an
 * IPv4 address.
 */
const isIpv6 = (text: string): boolean => {
  const tail = text.slice(text.lastIndexOf(':') + 1)
  const whole = tail.includes('.') && IPV4.test(tail) ? `${text.slice(0, -tail.length)}0:0` : text
  const halves = whole.split('::')
  const groups = halves.flatMap(half => (half === '' ? [] : half.split(':')))
  if (!whole.includes(':') || halves.length > 2 || !groups.every(group => HEX_GROUP.test(group))) return false
  return halves.length === 2 ? groups.length < 8 : groups.length === 8
}
