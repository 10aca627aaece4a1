/**
 * Lowers the CPU and IO priority of background programs. A nice value ranks a process only within its scheduling group:
 * its session (autogroup, see sched(7)) or its cgroup. So this lowers those too, as far as the host allows.
 */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { getPriority } from 'node:os'

/**
 * About a tenth of a contended CPU. At nice 19, a busy database would starve its own copies until they are too old for
 * a failover.
 */
export const BACKGROUND_NICE = 10
/** A container has 100 by default, and the daemon's unit has 1,000. */
const SCOPE_WEIGHT = 20
/** Moves the shell to the cgroup `$0`. If that fails, the program runs in the daemon's cgroup. */
const ENTER_CGROUP = '{ echo $$ > "$0/cgroup.procs"; } 2> /dev/null; exec "$@"'

/** One for the process, like the daemon's own cgroup. */
let scope: { cgroup: string | null } | null = null

/** Under systemd, starts a scope that lasts until the daemon exits. Its cgroup stays null without cgroup v2. */
const openScope = (): NonNullable<typeof scope> => {
  const opened: NonNullable<typeof scope> = { cgroup: null }
  const isService =
    existsSync('/run/systemd/system') && /^0::.*\.service/m.test(readFileSync('/proc/self/cgroup', 'utf8'))
  if (!isService || process.getuid?.() !== 0) return opened
  const unit = `tutti-copies-${randomUUID()}.scope`
  const properties = ['Delegate=yes', `CPUWeight=${SCOPE_WEIGHT}`, `IOWeight=${SCOPE_WEIGHT}`]
  const options = ['--quiet', '--scope', `--unit=${unit}`, ...properties.map(each => `--property=${each}`)]
  const holder = spawn('systemd-run', [...options, 'cat', '/proc/self/cgroup', '-'], {
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  holder.on('error', () => undefined)
  holder.stdout.once('data', output => {
    const path = /^0::(.+)$/m.exec(String(output))?.[1]
    if (path?.endsWith(`/${unit}`)) opened.cgroup = `/sys/fs/cgroup${path}`
  })
  for (const handle of [holder, holder.stdin as Socket, holder.stdout as Socket]) handle.unref()
  return opened
}

/** Returns a command line that runs `command` in the background. */
export const inBackground = (command: readonly string[]): readonly string[] => {
  scope ??= openScope()
  const increment = String(Math.max(0, BACKGROUND_NICE - getPriority()))
  const enter = scope.cgroup === null ? [] : ['sh', '-c', ENTER_CGROUP, scope.cgroup]
  return [...enter, 'nice', '-n', increment, 'ionice', '-t', '-c', '2', '-n', '7', ...command]
}

/** For a process that leads its own session. Does nothing on a kernel without autogroups. */
export const lowerSession = (pid: number): Promise<void> =>
  writeFile(`/proc/${pid}/autogroup`, String(BACKGROUND_NICE)).catch(() => undefined)
