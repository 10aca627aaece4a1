/** Regions far from each other: packets between their hosts take longer, or don't arrive. Kernels without netem need a program for that. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { PYTHON_3 } from '../prerequisites/catalog.ts'
import { need } from '../prerequisites/prerequisite.ts'

export type DistantHost = { readonly namespace: string; readonly address: string; readonly region: string }

export class Distance {
  readonly #program: ChildProcess

  private constructor(program: ChildProcess) {
    this.#program = program
  }

  /** `delayMs`: one way. Hosts of one region reach each other as before. */
  static async between(hosts: readonly DistantHost[], delayMs: number): Promise<Distance> {
    need(PYTHON_3)
    const places = hosts.map(({ namespace, address, region }) => `${namespace}=${address}=${region}`)
    const program = spawn('python3', [join(import.meta.dirname, 'distance.py'), String(delayMs), ...places], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const distance = new Distance(program)
    await distance.#answer()
    return distance
  }

  /** A region hears nothing from the others, nor they from it. */
  cut(region: string): Promise<void> {
    return this.#tell(`cut ${region}`)
  }

  heal(region: string): Promise<void> {
    return this.#tell(`heal ${region}`)
  }

  /** Its routes go with the hosts. */
  close(): void {
    this.#program.kill('SIGKILL')
  }

  #tell(order: string): Promise<void> {
    this.#program.stdin!.write(`${order}\n`)
    return this.#answer()
  }

  async #answer(): Promise<void> {
    const ended = once(this.#program, 'exit').then(([code]) => {
      throw new Error(`the program between the regions has ended with ${code}`)
    })
    await Promise.race([once(this.#program.stdout!, 'data'), ended])
  }
}
