/**
 * A minimal HTTP client for closed-loop load: one connection, one request in flight, and responses with a
 * content-length only. It uses no more CPU than the gRPC client for etcd, so the benchmark measures the servers and not
 * the clients.
 */
import { connect, type Socket } from 'node:net'

const HEAD_END = '\r\n\r\n'

type Waiting = { resolve(): void; reject(error: Error): void }

export class HttpWriter {
  readonly #socket: Socket
  #response = ''
  #waiting: Waiting | null = null

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.setEncoding('latin1')
    socket.on('data', (text: string) => this.#read(text))
    socket.on('error', error => this.#settle(error))
    socket.on('close', () => this.#settle(new Error('the connection closed')))
  }

  static open(socketPath: string): Promise<HttpWriter> {
    return new Promise((resolve, reject) => {
      const socket = connect(socketPath, () => {
        socket.off('error', reject)
        resolve(new HttpWriter(socket))
      })
      socket.once('error', reject)
    })
  }

  /** Resolves on status 200, and rejects otherwise. */
  post(path: string, body: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject }
      this.#response = ''
      this.#socket.write(
        `POST ${path} HTTP/1.1\r\nhost: bench\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
      )
    })
  }

  close(): void {
    this.#socket.destroy()
  }

  #read(text: string): void {
    this.#response += text
    const headLength = this.#response.indexOf(HEAD_END) + HEAD_END.length
    if (headLength < HEAD_END.length) return
    const bodyLength = /\r\ncontent-length: (\d+)/i.exec(this.#response)?.[1]
    if (this.#response.length < headLength + Number(bodyLength)) return
    this.#settle(this.#response.startsWith('HTTP/1.1 200 ') ? null : new Error(this.#response))
  }

  #settle(error: Error | null): void {
    const waiting = this.#waiting
    this.#waiting = null
    if (error === null) waiting?.resolve()
    else waiting?.reject(error)
  }
}
