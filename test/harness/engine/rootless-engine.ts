/**
 * A private rootless engine for tests, with its own data, socket and user. It adds no bridge and no firewall rule to
 * the machine, which cannot reach its containers' addresses. It exits with this process.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ping } from '../docker-engine.ts'
import { DOCKER_ENGINE, NETWORK_TOOLS, ROOTLESS_ENGINES } from '../prerequisites/catalog.ts'
import { need, needRoot } from '../prerequisites/prerequisite.ts'
import { must, until } from '../run-command.ts'
import { busyboxArchive } from './busybox-image.ts'

export type RootlessKind = 'docker' | 'podman'

export type RootlessEngine = {
  readonly socket: string
  readonly image: string
  /** Removes everything. Idempotent, synchronous. */
  close(): void
}

const START_DEADLINE_MS = 30_000
const IMAGE = 'busybox:latest'
const USER = 'tutti-test'
const USER_ID = 64_321
const SUBORDINATE_IDS = `${USER}:700000:65536\n`

/** The machine's hard ulimits may be lower than Podman's defaults. */
const SETTINGS = `[containers]
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
`

/** The command that starts each engine. Docker's is the script from Debian's package `docker.io`. */
const COMMANDS: Readonly<Record<RootlessKind, string>> = {
  docker: '/usr/share/docker.io/contrib/dockerd-rootless.sh --storage-driver vfs --log-level warn',
  podman: 'podman --storage-driver vfs system service --time 0 unix://$XDG_RUNTIME_DIR/docker.sock',
}

/**
 * The init script. It runs in its own namespaces, so the user exists only inside them, and killing PID 1 kills
 * everything.
 */
const initOf = (directory: string, kind: RootlessKind): string => `set -e
cd ${directory}
for file in passwd group subuid subgid; do
  [ -e /etc/$file ] || touch /etc/$file
  mount --bind etc/$file /etc/$file
done
mknod -m 666 tun c 10 200
mount --bind tun /dev/net/tun
chown -R ${USER_ID}:${USER_ID} home run
export HOME=${directory}/home XDG_RUNTIME_DIR=${directory}/run CONTAINERS_CONF=${directory}/containers.conf
cd home
setpriv --reuid ${USER_ID} --regid ${USER_ID} --clear-groups ${COMMANDS[kind]} &
wait $!
`

export const startRootlessEngine = async (kind: RootlessKind): Promise<RootlessEngine> => {
  needRoot()
  need(NETWORK_TOOLS)
  need(DOCKER_ENGINE)
  need(ROOTLESS_ENGINES)
  const directory = mkdtempSync(join(tmpdir(), `tutti-rootless-${process.pid}-`))
  chmodSync(directory, 0o755)
  for (const folder of ['etc', 'home', 'run']) mkdirSync(join(directory, folder))
  const account = (file: string, line: string) =>
    writeFileSync(join(directory, 'etc', file), `${readFileSync(`/etc/${file}`, 'utf8')}${line}\n`)
  account('passwd', `${USER}:x:${USER_ID}:${USER_ID}::${directory}/home:/bin/sh`)
  account('group', `${USER}:x:${USER_ID}:`)
  for (const file of ['subuid', 'subgid']) writeFileSync(join(directory, 'etc', file), SUBORDINATE_IDS)
  writeFileSync(join(directory, 'containers.conf'), SETTINGS)
  const engine = await boot(directory, kind)
  must('docker', ['-H', `unix://${engine.socket}`, 'import', busyboxArchive(directory), IMAGE])
  return engine
}

const boot = async (directory: string, kind: RootlessKind): Promise<RootlessEngine> => {
  const namespaces = 'unshare --mount --pid --fork --kill-child=KILL --mount-proc --propagation private'
  // The outermost process gets SIGKILL when this process exits, which destroys the namespaces.
  const args = [
    '--pdeathsig',
    'KILL',
    '--',
    ...namespaces.split(' '),
    '/bin/sh',
    '-c',
    initOf(directory, kind),
  ]
  const first = spawn('setpriv', args, { stdio: ['ignore', 'pipe', 'pipe'], detached: true })
  let output = ''
  for (const stream of [first.stdout, first.stderr])
    stream.on('data', chunk => {
      output = (output + chunk).slice(-4_000)
    })
  const close = () => end(first, directory)
  process.once('exit', close)
  const socket = join(directory, 'run', 'docker.sock')
  try {
    await until(
      `${kind} to respond`,
      START_DEADLINE_MS,
      async () => (await ping(socket)) || null,
      () => output,
    )
  } catch (thrown) {
    close()
    throw thrown
  }
  return { socket, image: IMAGE, close }
}

const end = (first: ChildProcess, directory: string): void => {
  first.kill('SIGKILL')
  // Retries, because the namespaces' mounts disappear shortly after their last process.
  rmSync(directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 })
}
