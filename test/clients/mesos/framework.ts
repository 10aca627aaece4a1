/** A small Mesos framework scheduler that reconnects automatically, and passes its events to a callback. */
import { type ClientRequest, type IncomingMessage, request } from 'node:http'

type Id = { readonly value: string }
export type Offer = {
  readonly id: Id
  readonly agent_id: Id
  readonly resources: readonly { readonly name: string; readonly scalar?: { readonly value: number } }[]
}
/** The fields that these tests read. */
export type FrameworkEvent = {
  readonly type: string
  readonly subscribed?: { readonly framework_id: Id }
  readonly offers?: { readonly offers: readonly Offer[] }
  readonly update?: {
    readonly status: {
      readonly state: string
      readonly agent_id: Id
      readonly task_id: Id
      readonly uuid?: string
      readonly message?: string
    }
  }
}

export type FrameworkOptions = {
  /** `HOST:PORT` */
  readonly address: string
  readonly token: string
  readonly info: object
  /** Called for every event except heartbeats. */
  onEvent(event: FrameworkEvent, framework: Framework): void
}

export class Framework {
  id = ''
  #stream = ''
  #connection: ClientRequest | null = null
  #isClosed = false
  readonly #options: FrameworkOptions

  constructor(options: FrameworkOptions) {
    this.#options = options
  }

  #post(body: object, onReply: (reply: IncomingMessage) => void): ClientRequest {
    const { address, token } = this.#options
    const [host = '', port] = address.split(':')
    const headers = {
      'content-type': 'application/json',
      accept: 'application/json',
      authorization: `Bearer ${token}`,
      ...(this.#stream === '' ? {} : { 'mesos-stream-id': this.#stream }),
    }
    const sent = request({ host, port, path: '/api/v1/scheduler', method: 'POST', headers }, onReply)
    sent.on('error', () => undefined)
    sent.end(JSON.stringify(body))
    return sent
  }

  /** Resolves once subscribed. Reconnects whenever the connection closes, such as after a node dies. */
  subscribe(): Promise<void> {
    return new Promise(done => this.#connect(done))
  }

  #connect(onSubscribed: () => void): void {
    const { info: given, onEvent } = this.#options
    const framework_info = { ...given, ...(this.id === '' ? {} : { id: { value: this.id } }) }
    this.#stream = ''
    this.#connection = this.#post({ type: 'SUBSCRIBE', subscribe: { framework_info } }, reply => {
      this.#stream = String(reply.headers['mesos-stream-id'] ?? '')
      let text = ''
      reply.on('data', chunk => {
        text += chunk
        for (let head = /^(\d+)\n/.exec(text); head !== null; head = /^(\d+)\n/.exec(text)) {
          const end = head[0].length + Number(head[1])
          if (text.length < end) return
          const event: FrameworkEvent = JSON.parse(text.slice(head[0].length, end))
          text = text.slice(end)
          if (event.subscribed !== undefined) {
            this.id = event.subscribed.framework_id.value
            onSubscribed()
          }
          if (event.type !== 'HEARTBEAT') onEvent(event, this)
        }
      })
    })
    this.#connection.on('close', () => {
      if (!this.#isClosed) setTimeout(() => this.#connect(onSubscribed), 100)
    })
  }

  /** Resolves with the HTTP status of the response. */
  call(type: string, body: object = {}): Promise<number> {
    return new Promise(done => {
      this.#post({ type, framework_id: { value: this.id }, ...body }, reply => {
        reply.resume()
        reply.on('end', () => done(reply.statusCode ?? 0))
      })
    })
  }

  close(): void {
    this.#isClosed = true
    this.#connection?.destroy()
  }
}
