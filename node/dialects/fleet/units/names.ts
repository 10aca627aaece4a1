/** Names of units: `web.service`, `shop/web.service` of another namespace, `web@1.service`, and its template `web@.service`. Pure. */
import { invalid } from '../../../diagnostics/errors.ts'

const SHAPE = /^((?:[a-z0-9-]+\/)?[a-zA-Z0-9][a-zA-Z0-9:_.-]*)(?:@([a-zA-Z0-9:_.@-]*))?\.([a-z]+)$/
const LENGTH_MAX = 200

export type UnitName = {
  readonly whole: string
  /** Of the workload, and `%N`. */
  readonly workload: string
  /** `%p` */
  readonly prefix: string
  /** `%i`; null: it has none, or is a template. */
  readonly instance: string | null
  readonly isTemplate: boolean
  readonly type: string
}

/** Throws E_INVALID. */
export const parseUnitName = (whole: string): UnitName => {
  const [, prefix, instance, type] = whole.length > LENGTH_MAX ? [] : (SHAPE.exec(whole) ?? [])
  if (prefix === undefined || type === undefined)
    throw invalid(
      `a unit has a name such as web.service or web@1.service, with letters, digits and : _ . - only, got "${whole}"`,
    )
  return {
    whole,
    workload: whole.slice(0, -type.length - 1),
    prefix,
    instance: instance || null,
    isTemplate: instance === '',
    type,
  }
}

/** Ids of nodes begin all the same, and clients show only the first letters of a machine's id. */
const HEAD = '12D3KooW'
export const machineOf = (node: string): string => (node.startsWith(HEAD) ? node.slice(HEAD.length) : node)
export const nodeOf = (machine: string): string =>
  machine.length === 44 && !machine.startsWith(HEAD) ? HEAD + machine : machine

/** As for the system manager of systemd: `User=` does not change them. */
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

/** In names, a hyphen stands for the slash of a path. */
const asPath = (text: string): string => text.replaceAll('-', '/')

/** Specifiers of systemd, such as `%i`. Those that only the node knows stay. `percent`: what `%%` becomes. */
export const withSpecifiers = (text: string, unit: UnitName, percent: '%' | '%%' = '%'): string =>
  text.replace(/%([%nNpPiIjJftSCLETVDhsuUgG])/g, (_, letter: string) => {
    const { whole, workload, prefix, instance } = unit
    const last = prefix.slice(prefix.lastIndexOf('-') + 1)
    switch (letter) {
      case '%':
        return percent
      case 'n':
        return whole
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
