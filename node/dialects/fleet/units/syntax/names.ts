/**
 * Unit names, machine ids and specifiers. A unit name is `web.service`, `shop/web.service` in another namespace, the
 * instance `web@1.service`, or its template `web@.service`. Pure.
 */
import { invalid } from '../../../../diagnostics/errors.ts'

const UNIT_NAME = /^((?:[a-z0-9-]+\/)?[a-zA-Z0-9][a-zA-Z0-9:_.-]*)(?:@([a-zA-Z0-9:_.@-]*))?\.([a-z]+)$/
const LENGTH_MAX = 200

export type UnitName = {
  readonly full: string
  /** The name without its type suffix. It is the workload name, and the specifier `%N`. */
  readonly workload: string
  /** The part before `@`, and the specifier `%p`. */
  readonly prefix: string
  /** The specifier `%i`. Null if the unit is a template or has no instance. */
  readonly instance: string | null
  readonly isTemplate: boolean
  readonly type: string
}

/** Throws E_INVALID. */
export const parseUnitName = (full: string): UnitName => {
  const [, prefix, instance, type] = full.length > LENGTH_MAX ? [] : (UNIT_NAME.exec(full) ?? [])
  if (prefix === undefined || type === undefined)
    throw invalid(
      `a unit has a name such as web.service or web@1.service, with letters, digits and : _ . - only, got "${full}"`,
    )
  return {
    full,
    workload: full.slice(0, -type.length - 1),
    prefix,
    instance: instance || null,
    isTemplate: instance === '',
    type,
  }
}

/** The prefix of every node id. Machine ids omit it, because clients display only the first characters of an id. */
const ID_PREFIX = '12D3KooW'
export const machineOf = (node: string): string =>
  node.startsWith(ID_PREFIX) ? node.slice(ID_PREFIX.length) : node
export const nodeOf = (machine: string): string =>
  machine.length === 44 && !machine.startsWith(ID_PREFIX) ? ID_PREFIX + machine : machine

/** Specifiers with fixed values, as in systemd's system manager: `User=` does not change them. */
const CONSTANTS: Readonly<Record<string, string>> = {
  t: '/run',
  S: '/var/lib',
  C: '/var/cache',
  L: '/var/log',
  E: '/etc',
  T: '/tmp',
  V: '/var/tmp',
  D: '/usr/share',
  h: '/root',
  s: '/bin/sh',
  u: 'root',
  U: '0',
  g: 'root',
  G: '0',
}

/** In a unit name, a hyphen encodes the slash of a path. */
const asPath = (text: string): string => text.replaceAll('-', '/')

/**
 * Expands systemd specifiers such as `%i`, except those that only the node can resolve. `percent` is the replacement
 * for `%%`.
 */
export const withSpecifiers = (text: string, unit: UnitName, percent: '%' | '%%' = '%'): string =>
  text.replace(/%([%nNpPiIjJftSCLETVDhsuUgG])/g, (_, letter: string) => {
    const { full, workload, prefix, instance } = unit
    const last = prefix.slice(prefix.lastIndexOf('-') + 1)
    switch (letter) {
      case '%':
        return percent
      case 'n':
        return full
      case 'N':
        return workload
      case 'p':
        return prefix
      case 'P':
        return asPath(prefix)
      case 'i':
        return instance ?? ''
      case 'I':
        return asPath(instance ?? '')
      case 'f':
        return instance === '-' ? '/' : `/${asPath(instance ?? prefix)}`
      case 'j':
      case 'J':
        return last
      default:
        return CONSTANTS[letter]!
    }
  })
