/** A scheduler of a Mesos framework in the fewest words, for tests of single calls. */
import { type IncomingMessage, request } from 'node:http'
import { until } from '../../harness/run-command.ts'

const SOON_MS = 30_000

// biome-ignore lint/suspicious/noExplicitAny: events have many forms, and a wrong field fails the test.
type Event = { readonly type: string } & Readonly<Record<string, any>>
export type Offer = Event['offers'][number]
type Answer = { readonly status: number | undefined; readonly text: string }

export class CallingFramework {
  id = ''
  streamId = ''
  isConnected = false
  readonly events: Event[] = []
  readonly #token: string
  /** A status comes again if its acknowledgement is slow. */
  readonly #acknowledged = new Set<string>()
  #end: () => void = () => undefined

  constructor(token: string) {
    this.#token = token
  }

  /** The node to connect to next. Events of the former connection stay. */
  async subscribe(address: string, info: object = {}, more: object = {}): Promise<void> {
    this.#end()
    this.streamId = ''
    const id = this.id === '' ? {} : { id: { value: this.id } }
    const framework_info = { user: 'root', name: 'try', failover_timeout: 60, ...id, ...info }
    const response = await this.#open(address, { type: 'SUBSCRIBE', subscribe: { framework_info, ...more } })
    if (response.statusCode !== 200)
      throw new Error(`SUBSCRIBE: ${response.statusCode} ${await textOf(response)}`)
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

  async call(address: string, type: string, fields: object = {}, streamId = this.streamId): Promise<Answer> {
    const body = { type, framework_id: { value: this.id }, [type.toLowerCase()]: fields }
    const response = await this.#open(address, body, { 'mesos-stream-id': streamId })
    return { status: response.statusCode, text: await textOf(response) }
  }

  /** The first event like this, which is taken out. */
  next(type: string, isMeant: (event: Event) => boolean = () => true, withinMs = SOON_MS): Promise<Event> {
    return until(
      `the event ${type}`,
      withinMs,
      () => {
        const at = this.events.findIndex(event => event.type === type && isMeant(event))
        return at < 0 ? null : (this.events.splice(at, 1)[0] ?? null)
      },
      () =>
        `${this.isConnected ? '' : 'The stream has ended. '}${JSON.stringify(this.events).slice(0, 2_000)}`,
    )
  }

  async offer(): Promise<Offer> {
    return (await this.next('OFFERS')).offers.offers[0]
  }

  /** A task takes a part of an offer. */
  launch(address: string, offer: Offer, id: string, command: string, filters: object = {}): Promise<Answer> {
    const operations = [{ type: 'LAUNCH', launch: { task_infos: [taskOf(offer, id, command)] } }]
    return this.call(address, 'ACCEPT', { offer_ids: [offer.id], operations, filters })
  }

  /** The next status of a task. Acknowledges it. */
  async status(address: string, id: string): Promise<Event> {
    const { update } = await this.next(
      'UPDATE',
      ({ update: { status } }) => status.task_id.value === id && !this.#acknowledged.has(status.uuid),
    )
    const { status } = update
    const { agent_id, task_id, uuid } = status
    if (uuid === undefined) return status
    const answer = await this.call(address, 'ACKNOWLEDGE', { agent_id, task_id, uuid })
    if (answer.status !== 202) throw new Error(`ACKNOWLEDGE: ${answer.status} ${answer.text}`)
    this.#acknowledged.add(uuid)
    return status
  }

  /** The next status of an operation. Only one that waits for its acknowledgement has a uuid, and it comes again every 10 s. */
  async operationStatus(id: string, { hasUuid }: { readonly hasUuid: boolean }): Promise<Event> {
    const { update_operation_status } = await this.next(
      'UPDATE_OPERATION_STATUS',
      ({ update_operation_status: { status } }) =>
        status.operation_id.value === id && 'uuid' in status === hasUuid,
    )
    return update_operation_status.status
  }

  /** As any scheduler, it forgets an offer that is rescinded. */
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
      for await (const piece of response) {
        text += piece
        for (;;) {
          const [line, length] = /^(\d+)\n/.exec(text) ?? []
          const end = (line?.length ?? 0) + Number(length)
          if (line === undefined || text.length < end) break
          this.#receive(JSON.parse(text.slice(line.length, end)))
          text = text.slice(end)
        }
      }
    } catch {
      // The node was killed, or the test has ended the connection.
    }
    if (String(response.headers['mesos-stream-id']) === this.streamId) this.isConnected = false
  }
}

const textOf = async (response: IncomingMessage): Promise<string> => {
  let text = ''
  for await (const piece of response) text += piece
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
