/**
 * Known deviations of other proxies from the HTTP contract, keyed by the clause's rule: what they do instead, and why.
 */

/** Without `observed`, the result depends on timing, and is not compared. */
export type Differences = Readonly<Record<string, { readonly observed?: unknown; readonly reason: string }>>

const AUTHORITY_WINS: Differences = {
  'a host that differs from :authority is rejected': {
    observed: 200,
    reason:
      'It replaces Host with :authority. RFC 9113, section 8.3.1 demands that, and only recommends the rejection.',
  },
}

/** HAProxy 2.6. These differences also apply to the requests that it forwards to the built-in proxy. */
export const HAPROXY_IN_FRONT: Differences = {
  ...AUTHORITY_WINS,
  'an absolute request target determines the host': {
    observed: ['api', '/api/x?y', true, 400],
    reason: 'It rejects a Host that differs from the target.',
  },
  'an unknown transfer coding is rejected': { observed: 422, reason: 'It rejects with another status.' },
  'a client detects a truncated response': {
    reason: 'It ends the HTTP/2 stream of a response without a length normally, instead of resetting it.',
  },
  'a gRPC stream continues after both directions have filled their windows': {
    reason:
      "It stops reading a connection while one stream's buffer is full, and so may never see the client's WINDOW_UPDATE.",
  },
  'a cancelled gRPC stream does not look finished': {
    reason: "It ends the client's side of the stream before it resets the stream.",
  },
}

export const HAPROXY_ALONE: Differences = {
  ...HAPROXY_IN_FRONT,
  'hop-by-hop headers of a response are dropped': {
    observed: Array(2).fill(['1', '2']),
    reason: 'It forwards the headers that Connection names, and cannot remove a header by a computed name.',
  },
}

const FORGED = ['x_forwarded_for', 'x-real_ip', 'x-tutti-peer']
const [HEAD, NOT_MODIFIED] = [
  [200, '5', '', false],
  [304, undefined, '', false],
]

export const TRAEFIK_ALONE: Differences = {
  ...AUTHORITY_WINS,
  'forged forwarding headers are removed, also with underscores': {
    observed: [FORGED, FORGED],
    reason: 'It removes only the spellings with dashes, and has no use for the headers of Tutti.',
  },
  'request trailers arrive': {
    observed: ['text', undefined],
    reason: 'It drops them, which RFC 9110, section 6.5.1 allows.',
  },
  'HEAD, 204 and 304 have no body': {
    observed: [
      [HEAD, [204, undefined, '', false], NOT_MODIFIED],
      [HEAD, [0, undefined, '', true], NOT_MODIFIED],
    ],
    reason:
      'Over HTTP/2 it forwards the invalid Content-Length of a 204, for which the client resets the stream.',
  },
  'a response may have 20 KB of headers, but not 47 KB': {
    observed: Array(2).fill([5, 200]),
    reason: 'Its limit is higher.',
  },
  'an HTTP/1.0 client gets neither chunks nor interim responses': {
    observed: [
      ['200', 'body'],
      ['103', 'page'],
    ],
    reason: 'It forwards early hints to HTTP/1.0 clients, against RFC 9110, section 15.2.',
  },
}
