/**
 * The DNS queries for DNS-01 challenges: finds the name and zone of the TXT record, and checks whether the
 * authoritative name servers have it.
 */
import { Resolver } from 'node:dns/promises'
import { codeOf, transientError } from '../order-error.ts'
import { type DnsProvider, isInZone, normalizeName, type TxtRecord } from './providers.ts'

const QUERY_LIMITS = { timeout: 2_000, tries: 2 }
const CNAMES_MAX = 8
const NAME_SERVERS_MAX = 13
/**
 * Record names are validated because the owner of a CNAME chooses its target, which is then passed to a hook as an
 * argument.
 */
const RECORD_NAME = /^(?=.{1,253}$)[a-z0-9_][a-z0-9_-]{0,62}(?:\.[a-z0-9_-]{1,63})+$/

/** Each step creates a new resolver, so that it never sees cached responses. */
const createResolver = (servers: readonly string[]): Resolver => {
  const resolver = new Resolver(QUERY_LIMITS)
  if (servers.length > 0) resolver.setServers(servers)
  return resolver
}

/** Returns null if the name has no such record. Throws OrderError if the lookup fails. */
const query = async <Answer>(name: string, pending: Promise<Answer>): Promise<Answer | null> => {
  try {
    return await pending
  } catch (thrown) {
    const code = codeOf(thrown)
    if (code === 'ENODATA' || code === 'ENOTFOUND') return null
    throw transientError(`the DNS lookup of ${name} failed: ${code}`)
  }
}

/** Follows the CNAME delegation of `_acme-challenge`, and finds the zone by its SOA record. Throws OrderError. */
export const locateRecord = async (
  { zones, resolvers }: DnsProvider,
  host: string,
): Promise<Omit<TxtRecord, 'value'>> => {
  const resolver = createResolver(resolvers)
  const findAlias = async (name: string): Promise<string | undefined> =>
    (await query(name, resolver.resolveCname(name)))?.[0]
  const first = `_acme-challenge.${host.replace(/^\*\./, '')}`
  let name = first
  for (let count = 0; ; count++) {
    const target = await findAlias(name)
    if (target === undefined) break
    if (count === CNAMES_MAX)
      throw transientError(`${first} has a chain of more than ${CNAMES_MAX} CNAME records`)
    name = normalizeName(target)
  }
  if (!RECORD_NAME.test(name)) throw transientError(`${first} does not resolve to a valid DNS name`)
  if (!zones.some(zone => isInZone(name, zone)))
    throw transientError(`${first} is a CNAME for ${name}, which is outside the zones of the DNS provider`)
  const labels = name.split('.')
  for (const zone of labels.map((_, at) => labels.slice(at).join('.'))) {
    // Skip CNAMEs, because a SOA query for a CNAME would return the record of its target.
    if (zone !== name && (await findAlias(zone)) !== undefined) continue
    if ((await query(zone, resolver.resolveSoa(zone))) !== null) return { name, zone }
  }
  throw transientError(`no zone with an SOA record contains ${name}`)
}

export type NameServer = { readonly name: string; readonly addresses: readonly string[] }

/** Returns the zone's authoritative name servers with their addresses. Throws OrderError. */
export const findNameServers = async (
  { resolvers }: DnsProvider,
  zone: string,
): Promise<readonly NameServer[]> => {
  const resolver = createResolver(resolvers)
  const names = (await query(zone, resolver.resolveNs(zone))) ?? []
  if (names.length === 0) throw transientError(`the zone ${zone} has no NS records`)
  return Promise.all(
    names.slice(0, NAME_SERVERS_MAX).map(async name => {
      const families = [resolver.resolve4(name), resolver.resolve6(name)]
      return { name, addresses: (await Promise.all(families.map(found => found.catch(() => [])))).flat() }
    }),
  )
}

/** Queries the authoritative name server directly, because a recursive resolver would cache a negative response. */
export const probeRecord = async (
  { addresses }: NameServer,
  { name, value }: TxtRecord,
): Promise<'present' | 'absent' | 'unreachable'> => {
  if (addresses.length === 0) return 'unreachable'
  try {
    const records = await query(name, createResolver(addresses).resolveTxt(name))
    return records?.some(parts => parts.join('') === value) ? 'present' : 'absent'
  } catch {
    return 'unreachable'
  }
}
