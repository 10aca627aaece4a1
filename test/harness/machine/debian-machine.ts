/** A fresh Debian in a folder, without Node.js. Its programs have the processes and the network of this machine. Needs root on Linux. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FRESH_DEBIAN } from '../prerequisites/catalog.ts'
import { need, needRoot } from '../prerequisites/prerequisite.ts'
import { type Finished, must, run } from '../run-command.ts'

/** The mount ends with the last process in its namespace. */
const ENTER = 'mount -t proc proc "$0/proc" && exec chroot "$0" /usr/bin/env -i "$@"'
const ENVIRONMENT = [
  'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  'HOME=/root',
  'NO_COLOR=1',
]

export class DebianMachine {
  readonly root = mkdtempSync(join(tmpdir(), 'tutti-debian-'))

  constructor() {
    needRoot()
    must('tar', ['-xf', need(FRESH_DEBIAN), '-C', this.root])
  }

  /** The words that run a command there. The same process runs it in the end, so signals reach it. */
  command(words: readonly string[], environment: readonly string[] = []): readonly [string, ...string[]] {
    const enter = ['--mount', '--propagation', 'private', '--', '/bin/sh', '-c', ENTER, this.root]
    return ['unshare', ...enter, ...ENVIRONMENT, ...environment, ...words]
  }

  async run(words: readonly string[], timeoutMs = 60_000): Promise<Finished> {
    const [program, ...args] = this.command(words)
    return run(program, args, { timeoutMs })
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }
}
