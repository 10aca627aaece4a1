/** A machine on the lab's bridge that is not a cluster member. It acts as an external client. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { type Cable, setAddress } from '../../harness/bridge.ts'
import { type Finished, must, run } from '../../harness/run-command.ts'

const LOAD = fileURLToPath(new URL('load.mjs', import.meta.url))

export type LoadResult = {
  readonly fresh: number
  readonly kept: number
  readonly failed: number
  readonly again: number
  readonly slowestMs: number
  readonly reasons: Readonly<Record<string, number>>
  /** The number of error responses, by pod. */
  readonly failedBy: Readonly<Record<string, number>>
  readonly pods: readonly string[]
}

export class ClientMachine implements Cable {
  readonly namespace: string
  readonly link: string
  readonly address: string

  constructor(number: number, address: string) {
    this.namespace = `tutti-c${number}`
    this.link = `tlc${number}`
    this.address = address
  }

  /** Assigns the address. Call this after the machine is attached to the bridge. */
  configure(): void {
    setAddress(this, this.address)
  }

  addRoute(range: string, gateway: string): void {
    must('ip', ['-n', this.namespace, 'route', 'replace', range, 'via', gateway])
  }

  run(command: string, args: readonly string[], timeoutMs = 10_000): Promise<Finished> {
    return run('nsenter', [`--net=/run/netns/${this.namespace}`, command, ...args], { timeoutMs })
  }

  /** Sends a GET request. Returns null on a connection error or timeout. */
  async get(url: string, timeoutS = 3): Promise<{ readonly pod: string; readonly client: string } | null> {
    const { code, stdout } = await this.run('curl', ['-s', '-m', String(timeoutS), url])
    return code === 0 ? JSON.parse(stdout) : null
  }

  /** Sends requests until the returned function is called. That function returns the results. */
  load(url: string, rate: { readonly fresh: number; readonly kept: number }): () => Promise<LoadResult> {
    const args = [process.execPath, LOAD, url, String(rate.fresh), String(rate.kept)]
    const child = spawn('nsenter', [`--net=/run/netns/${this.namespace}`, ...args], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    let text = ''
    child.stdout.on('data', chunk => {
      text += chunk
    })
    const ended = new Promise<void>(resolve => child.on('close', () => resolve()))
    return async () => {
      child.stdin.end()
      await ended
      return JSON.parse(text)
    }
  }
}
