/** Opens TCP and UDP sockets for socket activation, in a worker thread that holds them without accepting. */
import { MessageChannel, Worker } from 'node:worker_threads'
import type { PodPort } from '../../../../scheduler/index.ts'
import type { OpenSocket } from './socket-files.ts'
import type { SocketOrder, SocketReply, SocketWorkerOptions } from './socket-worker.ts'

export type PortSockets = {
  /** Rethrows the system error, such as EADDRINUSE. */
  open(host: string, port: Pick<PodPort, 'host' | 'protocol'>): Promise<OpenSocket>
  /** Closes all sockets. */
  end(): void
}

export const createPortSockets = (): PortSockets => {
  const waiting = new Map<number, (reply: SocketReply) => void>()
  let holder: { readonly worker: Worker; send(order: SocketOrder): void } | null = null
  let count = 0

  const startWorker = (): NonNullable<typeof holder> => {
    const { port1, port2 } = new MessageChannel()
    const signal = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
    const workerData: SocketWorkerOptions = { port: port2, signal }
    const worker = new Worker(new URL('./socket-worker.ts', import.meta.url), {
      workerData,
      transferList: [port2],
      name: 'sockets',
    })
    port1.on('message', (reply: SocketReply) => {
      waiting.get(reply.id)?.(reply)
      waiting.delete(reply.id)
      if (waiting.size === 0) port1.unref()
    })
    worker.unref()
    port1.unref()
    return {
      worker,
      send(order) {
        // Keeps the process alive until the reply arrives.
        port1.ref()
        port1.postMessage(order)
        Atomics.store(signal, 0, 1)
        Atomics.notify(signal, 0)
      },
    }
  }

  const order = (sent: SocketOrder): Promise<number> =>
    new Promise((resolve, reject) => {
      holder ??= startWorker()
      waiting.set(sent.id, reply => ('fd' in reply ? resolve(reply.fd) : reject(reply.error)))
      holder.send(sent)
    })

  return {
    async open(host, { host: port, protocol }) {
      const id = ++count
      const fd = await order({ type: 'open', id, host, port, protocol })
      return {
        fd,
        async close() {
          await order({ type: 'close', id })
        },
      }
    },
    end() {
      void holder?.worker.terminate()
    },
  }
}
