/** The native API's types for DNS lookups as a pod would make them. */

export type NameView = {
  /** The record's name: the queried name, or the target of a CNAME. */
  readonly name: string
  readonly type: string
  /** The record's data, such as `10.84.1.7`, `web.shop.tutti` or `web.shop.tutti:80`. */
  readonly value: string
  readonly ttlSeconds: number
  /** The pod (`web.2`) or service (`web`) that has the address. Null for anything else. */
  readonly owner: string | null
}
