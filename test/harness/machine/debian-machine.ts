/**
 * A chroot with a fresh Debian, without Node.js. It shares the PID and network namespaces of this machine. Needs root
 * on Linux.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FRESH_DEBIAN } from '../prerequisites/catalog.ts'
import { need, needRoot } from '../prerequisites/prerequisite.ts'
import { type Finished, must, run } from '../run-command.ts'

/** The mount disappears with the last process in its namespace. */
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

  /** Wraps a command to run in the chroot. Every step uses exec, so signals reach the command. */
  command(argv: readonly string[], environment: readonly string[] = []): readonly [string, ...string[]] {
    const enter = ['--mount', '--propagation', 'private', '--', '/bin/sh', '-c', ENTER, this.root]
    return ['unshare', ...enter, ...ENVIRONMENT, ...environment, ...argv]
  }

  async run(argv: readonly string[], timeoutMs = 60_000): Promise<Finished> {
    const [program, ...args] = this.command(argv)
    return run(program, args, { timeoutMs })
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }
}
