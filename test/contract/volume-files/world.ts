/** Nodes with real volume directories and real rsync, connected by the real transport. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { VolumeUser } from '../../../node/runtime/pod-sandbox.ts'
import { identify } from '../../../node/runtime/process/identity.ts'
import { createVolumeStore } from '../../../node/runtime/process/volumes.ts'
import {
  createHostFiles,
  type HostFiles,
  type HostFilesDeps,
} from '../../../node/volumes/files/host-files.ts'

export const MIB = 1024 * 1024
export const { signal: never } = new AbortController()
/** No pause reaches this limit, even on a starved machine. */
const PAUSE_MS_MAX = 120_000

const cleanups: (() => unknown)[] = []

export const onCleanUp = (cleanup: () => unknown): void => void cleanups.push(cleanup)

export const cleanUp = async (): Promise<void> => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
}

export const sh = (cwd: string, script: string): string =>
  execFileSync('sh', ['-ec', script], { cwd, encoding: 'latin1' })

export const makeDirectory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-files-'))
  onCleanUp(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

/** Mounts a file system with `command`, which gets the mount point as its last argument. */
export const mountDirectory = (command: string): string => {
  const directory = makeDirectory()
  sh(directory, `mkdir disk; ${command} disk`)
  onCleanUp(() => sh(directory, 'umount -l disk'))
  return join(directory, 'disk')
}

export type FilesNode = HostFiles & {
  /** The containers that the runtime reports as users of every volume. */
  readonly running: VolumeUser[]
}

export const openFiles = ({
  directory = makeDirectory(),
  limits,
  ...deps
}: Partial<HostFilesDeps> & { readonly directory?: string } = {}): FilesNode => {
  const running: VolumeUser[] = []
  const { directories } = createVolumeStore(directory, async () => [...running])
  if (directories === undefined) throw new Error('the process runtime has directories')
  const files = createHostFiles({
    directories,
    transport: { open: () => Promise.reject(new Error('this node has no peers')) },
    authorize: async () => undefined,
    clock: systemClock(),
    log: silentLog,
    limits: { pauseMsMax: PAUSE_MS_MAX, ...limits },
    ...deps,
  })
  onCleanUp(files.stop)
  return { ...files, running }
}

/** Starts a process that stands for a container, and resolves at its first output. */
export const startWriter = async (
  cwd: string,
  [program = '', ...args]: readonly string[],
): Promise<VolumeUser & { child: ChildProcess; pid: number }> => {
  const child = spawn(program, args, { cwd, stdio: ['pipe', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  onCleanUp(() => child.kill('SIGKILL') && exited)
  await once(child.stdout, 'data')
  const pid = child.pid ?? 0
  return { id: String(pid), pod: `pod-${pid}`, canWrite: true, listPids: async () => [pid], child, pid }
}

export const IDLE = ['sh', '-c', 'echo; read line']

export const isStopped = (pid: number): boolean => identify(pid)?.state === 'T'

/** Creates one of everything that a copy must preserve. */
export const fillVolume = (path: string): void =>
  void sh(
    path,
    `mkdir -p sub/empty; echo small > sub/small; head -c ${3 * MIB} /dev/urandom > sub/large
    echo linked > first; ln first sub/second; ln -s /etc/hostname link; mkfifo pipe
    truncate -s 16M sparse; echo end >> sparse; echo odd > "$(printf 'new\\nline \\377')"
    chown 999:998 . sub/large sub/small; chmod 4750 sub/large; chmod 700 .
    setfattr -n user.note -v kept sub/large sub/small; setfacl -m u:1234:r sub/large; setfacl -d -m g:77:rx sub/empty
    touch -d @1500000000 sub/small`,
  )

/** Describes the content and the attributes of all files. */
export const describeFiles = (path: string): string =>
  sh(
    path,
    `export LC_ALL=C; find . -printf '%p %y %m %U:%G %l\\n' | sort; find . -type f -printf '%p %n %s %Ts\\n' | sort
    find . -type f -print0 | sort -z | xargs -0r cksum; find . -print0 | sort -z | xargs -0 getfattr -hd -m -`,
  )

/** Maps the file `mapped`, writes `a` to it, and then the first byte of each input line. */
export const MAPPER = `import mmap, sys
file = open('mapped', 'r+b'); memory = mmap.mmap(file.fileno(), 0); line = 'a'
while line: memory[0] = ord(line[0]); print(flush=True); line = sys.stdin.readline()`

export const writeMapped = async (
  { child }: { readonly child: ChildProcess },
  letter: string,
): Promise<void> => {
  child.stdin?.write(`${letter}\n`)
  if (child.stdout !== null) await once(child.stdout, 'data')
}
