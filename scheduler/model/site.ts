/** Sites: HTTP routes from a hostname and path to a service. The reverse proxy on every node serves them. */

export type Site = {
  /**
   * An exact hostname (`shop.example.com`), a one-level wildcard (`*.example.com`), or empty for all hostnames that
   * have no other site.
   */
  readonly host: string
  /** A path prefix such as `/api`, matched by whole segments. If absent, all paths match. */
  readonly path?: string
  /** If set, only `path` itself matches, not the paths below it. */
  readonly isExact?: true
  /** If set, `path` is a plain string prefix: `/products` also matches `/products-for-sale`, as in Traefik. */
  readonly isStringPrefix?: true
  /**
   * An RE2 pattern that the path must also match. It is not implicitly anchored. Among sites with the same `path`,
   * those with a pattern are tried first, in order.
   */
  readonly pathPattern?: string
  /** The name of the service port that receives the requests. */
  readonly port: string
  /** If set, the proxy strips the `path` prefix, so the pods get `/users` for `/api/users`. */
  readonly stripsPath?: true
  /** If set, a cookie keeps each client on the same pod (sticky sessions). */
  readonly isSticky?: true
  /**
   * `optional` serves plain HTTP as well as HTTPS. `off` serves only plain HTTP, and orders no certificate. By default,
   * HTTP is redirected to HTTPS once a certificate exists.
   */
  readonly https?: 'optional' | 'off'
  /**
   * The name of a secret in the same namespace that holds `tls.crt` and `tls.key`. If absent, the cluster orders a
   * certificate through ACME.
   */
  readonly certificate?: string
  /**
   * The IP addresses or CIDR ranges of proxies in front of the cluster. Their `X-Forwarded-For` and `X-Forwarded-Proto`
   * headers determine the client's address and scheme. Defaults to the node's global list of trusted proxies.
   */
  readonly trustedProxies?: readonly string[]
  /** Middleware, applied to a request in this order, and to its response in reverse order. */
  readonly rules?: readonly SiteRule[]
}

/**
 * A middleware step in the reverse proxy. If a rule cannot be evaluated, the site denies requests (fails closed).
 * Patterns use RE2 syntax. Replacements refer to groups as Go's `regexp.Expand` does: `$1`, `${1}`, `${name}`, and `$$`
 * for a dollar sign.
 */
export type SiteRule =
  | BasicAuth
  | ForwardAuth
  /**
   * Filters clients by IP address or CIDR range. `deny` takes precedence. Without `allow`, every client that is not
   * denied is allowed.
   */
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
      /** If set, methods other than GET get 308 instead of 301, and 307 instead of 302, as in Traefik. */
      readonly keepsMethod?: true
    }
  /**
   * Rewrites each match of `pattern` in the path before forwarding. A missing leading slash is added. The query string
   * is unchanged.
   */
  | {
      readonly type: 'rewrite'
      readonly pattern: string
      readonly to: string
      /** If set, the match is a prefix, which is passed to the pods in `X-Forwarded-Prefix`. */
      readonly forwardsPrefix?: true
    }
  | Cors
  /** Sets headers by name. An empty value removes the header. */
  | { readonly type: 'headers'; readonly request?: HeaderValues; readonly response?: HeaderValues }
  /** Adds `Strict-Transport-Security` to HTTPS responses (RFC 6797). */
  | {
      readonly type: 'hsts'
      readonly maxAgeSeconds: number
      readonly includesSubdomains?: true
      readonly isPreloaded?: true
    }
  | { readonly type: 'compress' }
  /**
   * A token bucket per client address and node. It refills at `requests` tokens per `periodMs`, and holds at most
   * `burst` tokens.
   */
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
  /**
   * A secret in the site's namespace whose `key` holds more htpasswd lines. Without `key`, each key of the secret is a
   * user name, and its value is the password hash.
   */
  readonly secret?: { readonly name: string; readonly key?: string }
  readonly realm?: string
  /** The request header in which the pods receive the user's name. */
  readonly userHeader?: string
  /** If set, the `Authorization` header is not forwarded to the pods. */
  readonly removesHeader?: true
}

/**
 * Delegates authentication: sends each request's headers to `url`. A 2xx status allows the request. Any other response
 * is returned to the client.
 */
export type ForwardAuth = {
  readonly type: 'forward-auth'
  /**
   * The auth server's URL. Its host resolves as it would for a pod in the site's namespace, so it may name a service.
   */
  readonly url: string
  /** The client's headers that are sent to the auth server. Defaults to all headers. */
  readonly requestHeaders?: readonly string[]
  /**
   * The headers that are copied from a successful auth response to the forwarded request. Client headers with these
   * names are removed.
   */
  readonly responseHeaders?: readonly string[]
  /** Where to redirect the client after a 401 response. The original URL is passed in the query parameter `rd`. */
  readonly signInUrl?: string
}

/**
 * Cross-origin resource sharing (Fetch standard, §3.2). The proxy responds to preflight requests itself, with status
 * 200. To all other responses it adds the headers for the origin, the credentials and `exposedHeaders`.
 */
export type Cors = {
  readonly type: 'cors'
  /**
   * The allowed origins, such as `https://app.example.com` or `*`. The first one that matches `Origin` is returned in
   * `Access-Control-Allow-Origin`.
   */
  readonly origins: readonly string[]
  readonly methods?: readonly string[]
  readonly headers?: readonly string[]
  readonly exposedHeaders?: readonly string[]
  readonly allowsCredentials?: true
  readonly maxAgeSeconds?: number
}

/** A site that is defined in a separate object, such as an ingress, and therefore names its backend service. */
export type ServedSite = Site & {
  /** The backend service, in the object's namespace. */
  readonly service: string
}
