/**
 * Lists the routes, routing rules and addresses that exist on this machine, for the drift check. Each gets a name that
 * `tutti doctor` can print, such as `routing rule 7702`. Other programs, such as systemd-networkd and firewalls, remove
 * some of them when they restart.
 */
import { ROUTE_PROTOCOL } from './names.ts'
import type { RunProgram } from './programs.ts'

type Route = {
  readonly type?: string
  readonly dst: string
  readonly dev?: string
  /** Absent for the main table. */
  readonly table?: string
}
type Rule = { readonly priority: number }
type Link = {
  readonly ifname: string
  readonly flags: readonly string[]
  readonly addr_info?: readonly { readonly local?: string }[]
}

const MAIN = 'main'

export const ruleName = (priority: number): string => `routing rule ${priority}`
/** Strips `/32` from `dst`, because `ip` omits it too. */
export const routeName = (dst: string, table: string | number = MAIN): string =>
  `route ${dst.replace(/\/32$/, '')}${String(table) === MAIN ? '' : ` of table ${table}`}`
/** The inventory lists an address only while its interface is up. */
export const addressName = (link: string, address: string): string => `address ${address} of ${link}`

const END = 'tutti: end of answer'

/** Runs the commands in a single shell, and returns the output of each. The output of a command that fails is empty. */
export const runAll = async (run: RunProgram, commands: readonly string[]): Promise<readonly string[]> => {
  const script = commands.map(command => `${command} 2>/dev/null\necho '${END}'\n`).join('')
  return (await run('sh', ['-c', script])).split(`${END}\n`).slice(0, -1)
}

/** Prints three lines of JSON: the routing rules, Tutti's routes, and the addresses. */
export const LIST_INVENTORY = `printf 'rule show\\nroute show table all proto ${ROUTE_PROTOCOL}\\naddress show\\n' | ip -j -4 -batch -`

/**
 * Parses the output of `LIST_INVENTORY`. Returns null if one of its commands failed, in which case nothing is known.
 */
export const parseInventory = (output: string): ReadonlySet<string> | null => {
  const [rules, routes, links] = output
    .split('\n')
    .filter(line => line.trim() !== '')
    .map(line => JSON.parse(line))
  if (!links) return null
  return new Set([
    ...(rules as readonly Rule[]).map(({ priority }) => ruleName(priority)),
    ...(routes as readonly Route[]).map(({ dst, table }) => routeName(dst, table)),
    ...(links as readonly Link[])
      .filter(({ flags }) => flags.includes('UP'))
      .flatMap(({ ifname, addr_info = [] }) => addr_info.map(({ local = '' }) => addressName(ifname, local))),
  ])
}
