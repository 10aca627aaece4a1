/**
 * Checks the Host and Origin headers of requests over TCP. This protects against DNS rebinding and cross-site requests
 * from web pages. It does not authenticate the caller.
 */
import { isIP } from 'node:net'
import { Failure } from '../../diagnostics/errors.ts'

/** The hostnames and origins that a server accepts. They are known once it listens. */
export type OwnNames = {
  /** Lower-case hostnames. IP addresses are always accepted, because DNS rebinding needs a name. */
  readonly names: ReadonlySet<string>
  /** The lower-case origins that may send requests, such as `https://ash:7700`. */
  readonly origins: ReadonlySet<string>
}

export type OriginHeaders = {
  readonly host: string | undefined
  readonly origin: string | undefined
}

/** Normalises the hostnames, and derives their origins as a browser would send them. */
export const ownNames = (
  hosts: readonly string[],
  { scheme, port }: { readonly scheme: 'http' | 'https'; readonly port: number },
): OwnNames => {
  const known = [...new Set(['localhost', ...hosts].map(host => host.toLowerCase().replace(/\.$/, '')))]
  const urlHosts = known.map(host => (isIP(host) === 6 ? `[${host}]` : host))
  // A browser omits the scheme's default port.
  const isDefaultPort = port === (scheme === 'https' ? 443 : 80)
  return {
    names: new Set(known),
    origins: new Set(urlHosts.map(host => `${scheme}://${host}${isDefaultPort ? '' : `:${port}`}`)),
  }
}

/** Throws E_FORBIDDEN. */
export const checkOrigin = (headers: OriginHeaders, own: OwnNames): void => {
  const host = headers.host === undefined ? null : hostNameOf(headers.host)
  if (host === null || (isIP(host) === 0 && !own.names.has(host)))
    throw new Failure('E_FORBIDDEN', {
      message: `this node does not accept the hostname "${headers.host ?? ''}"`,
      why: 'an unknown name could belong to an attacker (DNS rebinding)',
      try: "use the node's IP address, or add the hostname to the node's --advertise flags",
      facts: { host: headers.host ?? null },
    })
  // Origin is not simply compared with Host, because an attacker's page controls both.
  if (headers.origin !== undefined && !own.origins.has(headers.origin.toLowerCase()))
    throw foreignOrigin(headers.origin)
}

/** The check for the unix socket. Web pages cannot reach it, so any Origin header is suspicious. */
export const checkNoOrigin = (headers: OriginHeaders): void => {
  if (headers.origin !== undefined) throw foreignOrigin(headers.origin)
}

const foreignOrigin = (origin: string): Failure =>
  new Failure('E_FORBIDDEN', {
    message: 'cross-origin requests are not allowed',
    why: `the request names the origin "${origin}"`,
    facts: { origin },
  })

/**
 * Returns the lower-case hostname or IP address of a Host header, without the port. Null if the header is malformed.
 */
export const hostNameOf = (header: string): string | null => {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([A-Za-z0-9._-]+))(?::\d{1,5})?$/.exec(header)
  const name = match?.[1] ?? match?.[2]
  return name === undefined ? null : name.toLowerCase().replace(/\.$/, '')
}
