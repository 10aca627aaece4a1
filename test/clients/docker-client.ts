/** Runs the unmodified docker CLI against a node, isolated from the settings of the machine's user. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { ask } from '../harness/api/client.ts'
import { type Finished, run } from '../harness/run-command.ts'

const COMMAND_WITHIN_MS = 30_000

export class DockerClient {
  readonly program: string
  readonly #settings = mkdtempSync(join(tmpdir(), 'tutti-docker-client-'))

  /** `headers` are sent with each request, such as `authorization`. */
  constructor(program: string, headers: Readonly<Record<string, string>> = {}) {
    this.program = program
    writeFileSync(join(this.#settings, 'config.json'), JSON.stringify({ HttpHeaders: headers }))
  }

  get environment(): Readonly<Record<string, string>> {
    return { PATH: '/usr/bin:/bin', HOME: this.#settings, DOCKER_CONFIG: this.#settings }
  }

  /** Returns the full command line. */
  argv(host: DemoNode | string, args: readonly string[]): readonly string[] {
    const address = typeof host === 'string' ? host : host.connection.replace('unix:', 'unix://')
    return [this.program, '--host', address, ...args]
  }

  run(
    host: DemoNode | string,
    args: readonly string[],
    input?: string,
    timeoutMs = COMMAND_WITHIN_MS,
  ): Promise<Finished> {
    const [program = '', ...rest] = this.argv(host, args)
    return run(program, rest, {
      timeoutMs,
      env: this.environment,
      ...(input === undefined ? {} : { input }),
    })
  }

  /** Runs a command that must succeed, and returns its stdout. */
  async ok(host: DemoNode | string, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(host, args)
    assert.is(code, 0, `${this.program} ${args.join(' ')} fails: ${stderr}`)
    return stdout.trimEnd()
  }

  /** Runs a command that must fail, and returns its stderr. */
  async refused(host: DemoNode | string, ...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(host, args)
    assert.is.not(code, 0, `${this.program} ${args.join(' ')} should fail, but printed: ${stdout}`)
    return stderr
  }

  /**
   * Sends the request of `docker stop --signal`, which only the newest clients have. Returns the error message, or an
   * empty string on success.
   */
  async stopBySignal({ connection }: DemoNode, name: string, signal: string): Promise<string> {
    const endpoint = { socketPath: connection.replace('unix:', '') }
    const response = await ask(endpoint, `/containers/${name}/stop?signal=${signal}&t=5`, { method: 'POST' })
    return response.status === 204 ? '' : response.json<{ readonly message: string }>().message
  }

  close(): void {
    rmSync(this.#settings, { recursive: true, force: true })
  }
}
