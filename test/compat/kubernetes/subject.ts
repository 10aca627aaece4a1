/** Runs the commands of all groups with one kubectl, against the real server or a cluster. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WITHOUT_GC } from '../../harness/prerequisites/clients.ts'
import { type Finished, run, until } from '../../harness/run-command.ts'
import type { CommandResult } from '../records.ts'
import type { Command, Group } from './command.ts'
import { normalize } from './normalize.ts'

const COMMAND_WITHIN_MS = 60_000
const READY_WITHIN_MS = 30_000
/** Each group occupies one CPU while its kubectl starts. */
const GROUPS_AT_A_TIME = 3

export type SubjectOptions = {
  readonly kubectl: string
  /** The contents of a kubeconfig file. */
  readonly kubeconfig: string
  /** The names of the server's machines. */
  readonly nodes: readonly string[]
  /** If absent, commands whose result requires real containers are not run. */
  readonly hasContainers?: true
}

export type OnResult = (group: Group, command: Command, result: CommandResult) => void

const NOTHING: CommandResult = { code: 0, stdout: '', stderr: '' }

export class Subject {
  readonly #options: SubjectOptions
  readonly #directory = mkdtempSync(join(tmpdir(), 'tutti-compat-'))

  constructor(options: SubjectOptions) {
    this.#options = options
    mkdirSync(join(this.#directory, 'bin'))
    symlinkSync(options.kubectl, join(this.#directory, 'bin', 'kubectl'))
  }

  /**
   * `upTo` returns the index of the last command to run. The earlier commands run too, because it needs what they
   * create.
   */
  async runAll(groups: readonly Group[], onResult: OnResult, upTo = lastOf): Promise<void> {
    const concurrent = groups.filter(group => group.isAlone !== true)
    const next = concurrent.values()
    const worker = async () => {
      for (const group of next) await this.#runGroup(group, onResult, upTo(group))
    }
    await Promise.all(Array.from({ length: GROUPS_AT_A_TIME }, worker))
    for (const group of groups) if (group.isAlone === true) await this.#runGroup(group, onResult, upTo(group))
  }

  async #runGroup(group: Group, onResult: OnResult, last: number): Promise<void> {
    await this.#prepare(group)
    for (const command of group.commands.slice(0, last + 1)) {
      const { expected, until: condition } = command
      if (expected === undefined || this.#options.hasContainers === true) {
        if (condition !== undefined) await this.#run(group, `until ${condition}; do sleep 0.1; done`)
        onResult(group, command, this.#toResult(await this.#run(group, command.line)))
      } else onResult(group, command, { ...NOTHING, ...expected })
    }
    await this.#run(group, `kubectl delete namespace ${group.name} --wait=false`)
  }

  #toResult({ code, stdout, stderr }: Finished): CommandResult {
    const clean = (output: string) =>
      normalize(output.replaceAll(this.#directory, 'HOME'), this.#options.nodes)
    return { code, stdout: clean(stdout), stderr: clean(stderr) }
  }

  /** Also waits for the default service account, which the server creates in each new namespace and which pods need. */
  async #prepare(group: Group): Promise<void> {
    const folder = this.#folderOf(group)
    mkdirSync(folder, { recursive: true })
    writeFileSync(this.#configOf(group), this.#options.kubeconfig, { mode: 0o600 })
    for (const [file, text] of Object.entries(group.files ?? {})) writeFileSync(join(folder, file), text)
    let seen = ''
    const isDone = (line: string) =>
      until(
        `${group.name}: ${line}`,
        READY_WITHIN_MS,
        async () => {
          const { code, stderr } = await this.#run(group, line)
          seen = stderr
          return code === 0 || stderr.includes('resource type') ? true : null
        },
        () => seen,
      )
    await isDone(`kubectl config set-context --current --namespace=${group.name}`)
    await isDone(`kubectl create namespace ${group.name}`)
    await isDone('kubectl get serviceaccount default')
  }

  #run(group: Group, line: string): Promise<Finished> {
    // `timeout` also kills the client, which would otherwise hold the output open.
    const limit = ['-s', 'KILL', `${COMMAND_WITHIN_MS / 1_000}`]
    return run('timeout', [...limit, '/bin/sh', '-c', `cd ${this.#folderOf(group)}\n${line}`], {
      timeoutMs: 2 * COMMAND_WITHIN_MS,
      env: {
        PATH: `${this.#directory}/bin:/usr/bin:/bin`,
        HOME: this.#directory,
        KUBECONFIG: this.#configOf(group),
        ...WITHOUT_GC,
      },
    })
  }

  #folderOf(group: Group): string {
    return join(this.#directory, 'work', group.name)
  }

  #configOf(group: Group): string {
    return join(this.#directory, `${group.name}.kubeconfig`)
  }

  close(): void {
    rmSync(this.#directory, { recursive: true, force: true })
  }
}

const lastOf = (group: Group): number => group.commands.length - 1
