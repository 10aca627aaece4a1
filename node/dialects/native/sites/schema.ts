/**
 * The native API's shape for web sites, which every node answers.
 *
 *   GET  /tutti/v1/sites          SiteView
 *   POST /tutti/v1/sites/shares   SiteShareRequest
 */

export type SiteShareRequest = {
  /** `example.com`, `*.example.com`, or `*` for the catch-all. */
  readonly host: string
  /** All that may use it beside its owner. Empty: it is no longer shared. */
  readonly namespaces: readonly string[]
}

export type SiteView = {
  /** `https://shop.example.com/api`; a site for all other names has `*` as its host. */
  readonly url: string
  readonly host: string
  readonly path: string
  /** An RE2 expression that the path must also match. Null: none. Absent: the node is too old to tell. */
  readonly pathPattern?: string | null
  /** In their order, without passwords and header values: `basic-auth`, `rate-limit 100/1s`. Absent: the node is too old to tell. */
  readonly rules?: readonly string[]
  /** Where a site that redirects every request leads. Null: to its pods. Absent: the node is too old to tell. */
  readonly redirectsTo?: string | null
  /** With its namespace. */
  readonly service: string
  /** Its name or number. */
  readonly port: string
  /** `workload/web`, `ingresses/web`: what the site belongs to. */
  readonly owner: string
  /** Pods that answer now. */
  readonly ready: number
  /** Null: there is no HTTPS. */
  readonly certificate: {
    /** ISO 8601. Null: there is none yet. */
    readonly endsAt: string | null
    /** The cluster orders and renews it. */
    readonly isOrdered: boolean
    /** Why there is none, or no newer one. */
    readonly problem: string | null
  } | null
  /** Why nobody gets an answer. Null: somebody does. */
  readonly problem: string | null
}
