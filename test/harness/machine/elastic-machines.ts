/**
 * A fake provider webhook for the cluster autoscaler. Its machines are daemons on this machine, which it starts and
 * stops on request.
 */
import { createServer, type Server } from 'node:http'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import type { HookCall } from '../../../scheduler/index.ts'
import type { LocalCluster } from '../local-cluster.ts'

/** A machine and its lifetime. */
export type Machine = { readonly node: DemoNode; readonly startedMs: number; endedMs: number | null }

export class ElasticMachines {
  readonly calls: HookCall[] = []
  readonly machines: Machine[] = []
  /** New machines wait for this promise before they start. */
  mayStart: Promise<unknown> = Promise.resolve()
  /** The simulated boot time of a machine. */
  bootMs = 0
  /** The launcher of the machines' nodes, from `buildProgram`. Defaults to the launcher of all tests. */
  launcher: string | undefined
  readonly #cluster: LocalCluster
  readonly #server: Server
  #token = ''
  #url = ''

  private constructor(cluster: LocalCluster) {
    this.#cluster = cluster
    this.#server = createServer(async (request, response) => {
      const chunks: Buffer[] = []
      for await (const chunk of request) chunks.push(chunk as Buffer)
      const call = JSON.parse(Buffer.concat(chunks).toString()) as HookCall
      this.calls.push(call)
      void this.#follow(call)
      response.end()
    })
  }

  static async open(cluster: LocalCluster, host: string): Promise<ElasticMachines> {
    const machines = new ElasticMachines(cluster)
    const client = cluster.node(0).client(AbortSignal.timeout(10_000))
    const { token } = await client.createToken({ kind: 'join', uses: 100, labels: { elastic: 'yes' } })
    machines.#token = token
    await new Promise<void>(done => machines.#server.listen(0, host, done))
    const { port } = machines.#server.address() as { readonly port: number }
    machines.#url = `http://${host}:${port}/machines`
    return machines
  }

  get url(): string {
    return this.#url
  }

  async #follow({ action, count, node: removed }: HookCall): Promise<void> {
    if (action === 'add') {
      await this.mayStart
      for (let number = 0; number < count; number++) this.#start()
      return
    }
    const machine = this.machines.find(({ node, endedMs }) => node.name === removed?.name && endedMs === null)
    if (machine === undefined) return
    await machine.node.stop()
    machine.endedMs = performance.now()
  }

  #start(): void {
    const join = this.#cluster.node(0).peerAddress
    const node = this.#cluster.prepare()
    this.machines.push({ node, startedMs: performance.now(), endedMs: null })
    const program = this.launcher === undefined ? {} : { launcher: this.launcher }
    setTimeout(() => node.start({ runtime: 'process', join, token: this.#token, ...program }), this.bootMs)
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}
