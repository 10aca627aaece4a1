/** Runs kubectl against a node, with the kubeconfig that `tutti kubeconfig` writes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import type { LocalCluster } from '../harness/local-cluster.ts'
import { type Kubectl, WITHOUT_GC } from '../harness/prerequisites/clients.ts'
import { type Finished, run } from '../harness/run-command.ts'

const COMMAND_WITHIN_MS = 30_000

export class KubectlClient {
  readonly version: Kubectl['version']
  readonly #program: string
  readonly #settings = mkdtempSync(join(tmpdir(), 'tutti-kubectl-'))

  private constructor({ path, version }: Kubectl) {
    this.#program = path
    this.version = version
  }

  static async create(program: Kubectl, cluster: LocalCluster, node: DemoNode): Promise<KubectlClient> {
    const client = new KubectlClient(program)
    const { code, stdout, stderr } = await cluster.tutti(node, ['kubeconfig', '--print'])
    assert.is(code, 0, `tutti kubeconfig fails: ${stderr}`)
    writeFileSync(join(client.#settings, 'config'), stdout, { mode: 0o600 })
    return client
  }

  get environment(): Readonly<Record<string, string>> {
    return {
      PATH: '/usr/bin:/bin',
      HOME: this.#settings,
      KUBECONFIG: join(this.#settings, 'config'),
      ...WITHOUT_GC,
    }
  }

  /** Returns the full command line. */
  argv(...args: readonly string[]): readonly string[] {
    return [this.#program, ...args]
  }

  run(args: readonly string[], input?: string): Promise<Finished> {
    const options = { timeoutMs: COMMAND_WITHIN_MS, env: this.environment }
    return run(this.#program, args, input === undefined ? options : { ...options, input })
  }

  /** Runs a command that must succeed, and returns its stdout. */
  async ok(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(args)
    assert.is(code, 0, `kubectl ${args.join(' ')} fails: ${stderr}`)
    return stdout.trimEnd()
  }

  /** Runs a command that must fail, and returns its stderr. */
  async refused(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(args)
    assert.is.not(code, 0, `kubectl ${args.join(' ')} should fail, but printed: ${stdout}`)
    return stderr
  }

  close(): void {
    rmSync(this.#settings, { recursive: true, force: true })
  }
}
