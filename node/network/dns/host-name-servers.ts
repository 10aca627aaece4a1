/** The name servers that this machine asks, from its `resolv.conf`. */
import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import type { Clock } from '../../async/clock.ts'

export type NameServer = { readonly address: string; readonly port: number }

/** Asked with each question for a name outside the cluster. */
export type NameServers = () => Promise<readonly NameServer[]>

const DNS_PORT = 53
const FILE = '/etc/resolv.conf'
/** As in the C library. */
const SERVERS_MAX = 3
/** Programs replace the file in several ways that no watch notices. It is small, and read only while there are questions. */
const READ_AGAIN_MS = 2_000

export const addressesIn = (text: string): readonly string[] =>
  text.split('\n').flatMap(line => {
    const address = /^\s*nameserver\s+(\S+)/.exec(line)?.[1]
    return address !== undefined && isIP(address) > 0 ? [address] : []
  })

type Options = {
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** `resolv.conf` may lead back to this DNS. */
  readonly isOwn: (address: string) => boolean
  readonly file?: string
}

/** The stub of systemd-resolved is asked like any other server, as Docker does: only it knows which names go to a VPN. */
export const hostNameServers = ({ clock, isOwn, file = FILE }: Options): NameServers => {
  const read = async (): Promise<readonly NameServer[]> =>
    addressesIn(await readFile(file, 'utf8').catch(() => ''))
      .filter(address => !isOwn(address))
      .slice(0, SERVERS_MAX)
      .map(address => ({ address, port: DNS_PORT }))
  let known: Promise<readonly NameServer[]> | null = null
  let readAtMs = 0
  return () => {
    const nowMs = clock.monotonicMs()
    if (known === null || nowMs - readAtMs >= READ_AGAIN_MS) {
      readAtMs = nowMs
      known = read()
    }
    return known
  }
}
