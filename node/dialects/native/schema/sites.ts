/** The native API's types for sites: HTTP routes by host and path, which every node's reverse proxy serves. */

export type SiteShareRequest = {
  /** `example.com`, `*.example.com`, or `*` for the catch-all. */
  readonly host: string
  /** All namespaces that may use the host besides its owner. An empty list stops sharing it. */
  readonly namespaces: readonly string[]
}

export type SiteView = {
  /** A URL such as `https://shop.example.com/api`. The catch-all site has `*` as its host. */
  readonly url: string
  readonly host: string
  readonly path: string
  /** An RE2 expression that the path must also match, or null. Older nodes omit it. */
  readonly pathPattern?: string | null
  /**
   * The middleware rules in order, without passwords and header values: `basic-auth`, `rate-limit 100/1s`. Older nodes
   * omit it.
   */
  readonly rules?: readonly string[]
  /** The target of a site that redirects every request. Null if the site routes to pods. Older nodes omit it. */
  readonly redirectsTo?: string | null
  /** The backend service, with its namespace. */
  readonly service: string
  /** The name or number of the service port. */
  readonly port: string
  /** The object that defines the site, such as `workload/web` or `ingresses/web`. */
  readonly owner: string
  /** The number of ready backend pods. */
  readonly ready: number
  /** Null if the site has no HTTPS. */
  readonly certificate: {
    /** The expiry time in ISO 8601. Null if there is no certificate yet. */
    readonly endsAt: string | null
    /** The cluster obtains and renews the certificate through ACME. */
    readonly isOrdered: boolean
    /** Why the certificate is missing or was not renewed. */
    readonly problem: string | null
  } | null
  /** Why the site cannot serve requests. Null if it can. */
  readonly problem: string | null
}
