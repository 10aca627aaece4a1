/** A minimal Mesos framework scheduler, for tests of individual calls. */
import { type IncomingMessage, request } from 'node:http'
import { until } from '../../harness/run-command.ts'

const SOON_MS = 30_000

// biome-ignore lint/suspicious/noExplicitAny: events have many forms, and a wrong field fails the test.
type Event = { readonly type: string } & Readonly<Record<string, any>>
export type Offer = Event['offers'][number]
type CallResult = { readonly status: number | undefined; readonly text: string }

export class CallingFramework {
  id = ''
  streamId = ''
  isConnected = false
  readonly events: Event[] = []
  readonly #token: string
  /** The uuids of acknowledged statuses. A status is redelivered if its acknowledgement is slow. */
  readonly #acknowledged = new Set<string>()
  #end: () => void = () => undefined

  constructor(token: string) {
    this.#token = token
  }

  /** Subscribes through the node at `address`. Events from the previous connection stay in `events`. */
  async subscribe(address: string, info: object = {}, more: object = {}): Promise<void> {
    this.#end()
    this.streamId = ''
    const id = this.id === '' ? {} : { id: { value: this.id } }
    const framework_info = { user: 'root', name: 'try', failover_timeout: 60, ...id, ...info }
    const response = await this.#open(address, { type: 'SUBSCRIBE', subscribe: { framework_info, ...more } })
    if (response.statusCode !== 200)
      throw new Error(`SUBSCRIBE: ${response.statusCode} ${await readBody(response)}`)
    this.streamId = String(response.headers['mesos-stream-id'])
    this.isConnected = true
    this.#end = () => response.destroy()
    void this.#read(response)
    const { subscribed } = await this.next('SUBSCRIBED')
    this.id = subscribed.framework_id.value
  }

  close(): void {
    this.#end()
  }

  async call(
    address: string,
    type: string,
    fields: object = {},
    streamId = this.streamId,
  ): Promise<CallResult> {
    const body = { type, framework_id: { value: this.id }, [type.toLowerCase()]: fields }
    const response = await this.#open(address, body, { 'mesos-stream-id': streamId })
    return { status: response.statusCode, text: await readBody(response) }
  }

  /** Waits for the first matching event, and removes it from `events`. */
  next(type: string, matches: (event: Event) => boolean = () => true, withinMs = SOON_MS): Promise<Event> {
    return until(
      `the event ${type}`,
      withinMs,
      () => {
        const at = this.events.findIndex(event => event.type === type && matches(event))
        return at < 0 ? null : (this.events.splice(at, 1)[0] ?? null)
      },
      () =>
        `${this.isConnected ? '' : 'The stream has ended. '}${JSON.stringify(this.events).slice(0, 2_000)}`,
    )
  }

  async offer(): Promise<Offer> {
    return (await this.next('OFFERS')).offers.offers[0]
  }

  /** Launches one task that uses part of an offer. */
  launch(
    address: string,
    offer: Offer,
    id: string,
    command: string,
    filters: object = {},
  ): Promise<CallResult> {
    const operations = [{ type: 'LAUNCH', launch: { task_infos: [taskOf(offer, id, command)] } }]
    return this.call(address, 'ACCEPT', { offer_ids: [offer.id], operations, filters })
  }

  /** Waits for the next status of a task, and acknowledges it. */
  async status(address: string, id: string): Promise<Event> {
    const { update } = await this.next(
      'UPDATE',
      ({ update: { status } }) => status.task_id.value === id && !this.#acknowledged.has(status.uuid),
    )
    const { status } = update
    const { agent_id, task_id, uuid } = status
    if (uuid === undefined) return status
    const result = await this.call(address, 'ACKNOWLEDGE', { agent_id, task_id, uuid })
    if (result.status !== 202) throw new Error(`ACKNOWLEDGE: ${result.status} ${result.text}`)
    this.#acknowledged.add(uuid)
    return status
  }

  /**
   * Waits for the next status of an operation. Only a status that awaits acknowledgement has a uuid, and it is
   * redelivered every 10 s.
   */
  async operationStatus(id: string, { hasUuid }: { readonly hasUuid: boolean }): Promise<Event> {
    const { update_operation_status } = await this.next(
      'UPDATE_OPERATION_STATUS',
      ({ update_operation_status: { status } }) =>
        status.operation_id.value === id && 'uuid' in status === hasUuid,
    )
    return update_operation_status.status
  }

  /** Stores an event. Like any scheduler, it drops an offer that is rescinded. */
  #receive(event: Event): void {
    this.events.push(event)
    if (event.type !== 'RESCIND') return
    for (const earlier of this.events.filter(({ type }) => type === 'OFFERS')) {
      earlier.offers.offers = earlier.offers.offers.filter(
        ({ id }: Offer) => id.value !== event.rescind.offer_id.value,
      )
      if (earlier.offers.offers.length === 0) this.events.splice(this.events.indexOf(earlier), 1)
    }
  }

  #open(address: string, body: object, headers: Record<string, string> = {}): Promise<IncomingMessage> {
    const [host, port] = address.split(':')
    const own = { 'content-type': 'application/json', authorization: `Bearer ${this.#token}` }
    return new Promise((resolve, reject) => {
      const path = '/api/v1/scheduler'
      request({ host, port, path, method: 'POST', agent: false, headers: { ...own, ...headers } }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body))
    })
  }

  async #read(response: IncomingMessage): Promise<void> {
    let text = ''
    try {
      for await (const chunk of response) {
        text += chunk
        for (;;) {
          const [line, length] = /^(\d+)\n/.exec(text) ?? []
          const end = (line?.length ?? 0) + Number(length)
          if (line === undefined || text.length < end) break
          this.#receive(JSON.parse(text.slice(line.length, end)))
          text = text.slice(end)
        }
      }
    } catch {
      // The node was killed, or the test closed the connection.
    }
    if (String(response.headers['mesos-stream-id']) === this.streamId) this.isConnected = false
  }
}

const readBody = async (response: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const chunk of response) text += chunk
  return text
}

export const taskOf = (offer: Offer, id: string, command: string): object => ({
  name: id,
  task_id: { value: id },
  agent_id: offer.agent_id,
  command: { value: command },
  resources: [
    { name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } },
    { name: 'mem', type: 'SCALAR', scalar: { value: 32 } },
  ],
})
