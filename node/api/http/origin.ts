/**
 * Checks the Host and Origin headers of requests on the TCP address. That keeps out foreign web pages, which could use DNS
 * rebinding or cross-site requests. It does not authenticate the caller.
 */
import { isIP } from 'node:net'
import { Failure } from '../../diagnostics/errors.ts'

/** The names of a server. They are known once it listens. */
export type OwnNames = {
  /** Host names, lower case. IP addresses are always accepted, because rebinding needs a name. */
  readonly names: ReadonlySet<string>
  /** Origins of pages that may send requests, lower case: `https://ash:7700`. */
  readonly origins: ReadonlySet<string>
}

export type OriginHeaders = {
  readonly host: string | undefined
  readonly origin: string | undefined
}

/** The names, and the origins as a browser writes them. */
export const ownNames = (
  hosts: readonly string[],
  { scheme, port }: { readonly scheme: 'http' | 'https'; readonly port: number },
): OwnNames => {
  const known = [...new Set(['localhost', ...hosts].map(host => host.toLowerCase().replace(/\.$/, '')))]
  const shown = known.map(host => (isIP(host) === 6 ? `[${host}]` : host))
  // A browser leaves out the port that its scheme implies.
  const isImplied = port === (scheme === 'https' ? 443 : 80)
  return {
    names: new Set(known),
    origins: new Set(shown.map(host => `${scheme}://${host}${isImplied ? '' : `:${port}`}`)),
  }
}

/** Throws E_FORBIDDEN. */
export const checkOrigin = (headers: OriginHeaders, own: OwnNames): void => {
  const host = headers.host === undefined ? null : hostNameOf(headers.host)
  if (host === null || (isIP(host) === 0 && !own.names.has(host)))
    throw new Failure('E_FORBIDDEN', {
      message: `this node does not answer to the name "${headers.host ?? ''}"`,
      why: 'an unknown name could belong to an attacker (DNS rebinding)',
      try: "use the node's IP address, or name the host when the node is started",
      facts: { host: headers.host ?? null },
    })
  // Not compared with Host, because the sender chooses that header too.
  if (headers.origin !== undefined && !own.origins.has(headers.origin.toLowerCase()))
    throw foreignOrigin(headers.origin)
}

/** For the unix socket. Web pages cannot reach it, so an Origin there is suspicious. */
export const checkNoOrigin = (headers: OriginHeaders): void => {
  if (headers.origin !== undefined) throw foreignOrigin(headers.origin)
}

const foreignOrigin = (origin: string): Failure =>
  new Failure('E_FORBIDDEN', {
    message: 'requests from foreign web pages are refused',
    why: `the request names the origin "${origin}"`,
    facts: { origin },
  })

/** The name or address of a Host header without its port, lower case; null when it is neither. */
export const hostNameOf = (header: string): string | null => {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([A-Za-z0-9._-]+))(?::\d{1,5})?$/.exec(header)
  const name = match?.[1] ?? match?.[2]
  return name === undefined ? null : name.toLowerCase().replace(/\.$/, '')
}
