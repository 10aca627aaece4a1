/** Web sites: which requests from outside a service answers, by host name and path. Every node takes them. */

export type Site = {
  /** `shop.example.com`; `*.example.com`: all names one level below; empty: all names that have no site of their own. */
  readonly host: string
  /** Only requests for this path and all below it, such as `/api`. Absent: all. */
  readonly path?: string
  /** Nothing below the path. */
  readonly isExact?: true
  /** `path` is a prefix of characters, not of segments: `/products` also matches `/products-for-sale`, as in Traefik. */
  readonly isStringPrefix?: true
  /** An RE2 expression that the path must also match. It is not anchored unless it says so. Among equal `path`s, sites with a pattern come first, in their order. */
  readonly pathPattern?: string
  /** The name of the service's port. */
  readonly port: string
  /** The pods get `/users` for `/api/users`. */
  readonly stripsPath?: true
  /** A client stays with its pod, by a cookie. */
  readonly isSticky?: true
  /**
   * `optional`: plain HTTP is answered, too. `off`: nothing else is, and no certificate is ordered. Absent: plain HTTP is sent to HTTPS as soon
   * as there is a certificate.
   */
  readonly https?: 'optional' | 'off'
  /** A secret of the same namespace with `tls.crt` and `tls.key`. Absent: the cluster orders a certificate. */
  readonly certificate?: string
  /**
   * IP addresses or CIDR ranges of proxies in front of the cluster. Their `X-Forwarded-For` and `X-Forwarded-Proto` decide the client's
   * address and scheme. Absent: those that the node trusts for all sites.
   */
  readonly trustedProxies?: readonly string[]
  /** Applied to a request in this order, and to its response in reverse. Absent: none. */
  readonly rules?: readonly SiteRule[]
}

/**
 * A step between the client and the pods. A site whose rule cannot be evaluated denies requests. Patterns have RE2 syntax. Replacements refer
 * to groups as Go's `regexp.Expand` does: `$1`, `${1}`, `${name}`, and `$$` for a dollar sign.
 */
export type SiteRule =
  | BasicAuth
  | ForwardAuth
  /** IP addresses or CIDR ranges. `deny` takes precedence. Without `allow`, all other clients are admitted. */
  | { readonly type: 'ip-filter'; readonly allow?: readonly string[]; readonly deny?: readonly string[] }
  /**
   * `pattern` is matched against the whole URL, and each match is replaced by `to`. A request whose URL stays the same is not redirected.
   * Without `pattern`, `to` is the literal location.
   */
  | {
      readonly type: 'redirect'
      readonly pattern?: string
      readonly to: string
      readonly status: number
      /** Methods other than GET get 308 for 301 and 307 for 302, as in Traefik. */
      readonly keepsMethod?: true
    }
  /** Replaces each match in the path that pods get. A result without a leading slash gets one. The query stays. */
  | {
      readonly type: 'rewrite'
      readonly pattern: string
      readonly to: string
      /** The match is a prefix, which pods get in `X-Forwarded-Prefix`. */
      readonly forwardsPrefix?: true
    }
  | Cors
  /** Sets headers by name. An empty value removes the header. */
  | { readonly type: 'headers'; readonly request?: HeaderValues; readonly response?: HeaderValues }
  /** `Strict-Transport-Security` on responses over HTTPS (RFC 6797). */
  | {
      readonly type: 'hsts'
      readonly maxAgeSeconds: number
      readonly includesSubdomains?: true
      readonly isPreloaded?: true
    }
  | { readonly type: 'compress' }
  /** A token bucket for each client address, on each node: `requests` tokens in `periodMs`, and at most `burst` at once. */
  | {
      readonly type: 'rate-limit'
      readonly requests: number
      readonly periodMs: number
      readonly burst: number
    }
  | { readonly type: 'body-limit'; readonly bytesMax: number }

export type HeaderValues = Readonly<Record<string, string>>

export type BasicAuth = {
  readonly type: 'basic-auth'
  /** Lines of an htpasswd file: `name:hash`. */
  readonly users?: readonly string[]
  /** A secret of the site's namespace whose `key` has further lines. Without `key`, each key is a user name and its value the hash. */
  readonly secret?: { readonly name: string; readonly key?: string }
  readonly realm?: string
  /** A request header that gets the user's name. */
  readonly userHeader?: string
  /** Pods do not get the `Authorization` header. */
  readonly removesHeader?: true
}

/** Sends each request's headers to `url`. A 2xx status admits the request; any other response goes to the client. */
export type ForwardAuth = {
  readonly type: 'forward-auth'
  /** Its host is resolved as the pods of the site's namespace resolve it, so it may name a service. */
  readonly url: string
  /** The client's headers that `url` gets. Absent: all. */
  readonly requestHeaders?: readonly string[]
  /** Headers of an admitting response that pods get. The client's own are removed. */
  readonly responseHeaders?: readonly string[]
  /** After a 401, redirects the client here, with the original URL in the query parameter `rd`. */
  readonly signInUrl?: string
}

/**
 * Cross-origin resource sharing (Fetch standard, §3.2). The proxy answers preflight requests itself, with 200, and adds the headers for the
 * origin, the credentials and `exposedHeaders` to all other responses.
 */
export type Cors = {
  readonly type: 'cors'
  /** `https://app.example.com`, or `*`. The first that matches `Origin` is the value of `Access-Control-Allow-Origin`. */
  readonly origins: readonly string[]
  readonly methods?: readonly string[]
  readonly headers?: readonly string[]
  readonly exposedHeaders?: readonly string[]
  readonly allowsCredentials?: true
  readonly maxAgeSeconds?: number
}

/** Of an object of its own, which names the service. */
export type ServedSite = Site & {
  /** In the same namespace. */
  readonly service: string
}
