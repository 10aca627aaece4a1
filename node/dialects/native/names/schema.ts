/**
 * The native API's shape for what DNS answers pods.
 *
 *   GET /tutti/v1/names?name=web&from=shop/api&type=A   as pods of that workload see it → NameView, one for each record
 */

export type NameView = {
  /** The name that has the record: the one that was asked for, or one that it is an alias of. */
  readonly name: string
  readonly type: string
  /** `10.84.1.7`, `web.shop.tutti`, `web.shop.tutti:80` */
  readonly value: string
  /** Clients remember it for so long. */
  readonly ttlSeconds: number
  /** What has the address: `web.2`, or the service `web`. Null: something else. */
  readonly owner: string | null
}
