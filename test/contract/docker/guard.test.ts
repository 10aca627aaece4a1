/**
 * Fencing: when the daemon is dead, the guard process stops the containers of guarded pods and no others, even if the
 * engine hangs.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bootMs } from '../../../node/runtime/guard/boot-clock.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { until } from '../../harness/run-command.ts'

const OWNER = fileURLToPath(new URL('./guard-owner.ts', import.meta.url))
const LEASE_MS = 3_000
const GRACE_MS = 1_000

type Context = { engine: DockerEngine; directory: string; owners: ChildProcess[] }
const story = suite<Context>('the pod guard with an engine')

story.before(async context => {
  context.engine = await startDockerEngine()
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-guard-'))
  context.owners = []
})
story.after(({ engine, directory, owners }) => {
  for (const owner of owners) owner.kill('SIGKILL')
  // Otherwise the guard would keep retrying the engine for an hour.
  const { guards } = JSON.parse(readFileSync(join(directory, 'pod-guards'), 'utf8'))
  for (const { pid } of guards) process.kill(pid)
  engine.close()
  rmSync(directory, { recursive: true, force: true })
})

/** Starts a container that ignores SIGTERM. */
const start = ({ engine }: Context, pod: string): string => {
  const labels = { cluster: 'c1', node: 'ash', pod, 'pod-name': `${pod}.1`, container: 'main' }
  const flags = Object.entries(labels).flatMap(([name, value]) => ['--label', `tutti.${name}=${value}`])
  return engine.docker('run', '-d', ...flags, TEST_IMAGE, 'sleep', '600').trim()
}

/** Reads /proc, because the engine may be frozen. */
const isRunning = (container: string): boolean =>
  readdirSync('/proc')
    .filter(name => /^\d+$/.test(name))
    .some(pid => {
      try {
        return (
          readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(container) &&
          readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith('sleep')
        )
      } catch {
        return false
      }
    })

const startOwner = async (
  context: Context,
  pod: string,
): Promise<{ stopAtMs: number; owner: ChildProcess }> => {
  const args = [OWNER, context.directory, context.engine.socket, pod, `${LEASE_MS}`, `${GRACE_MS}`]
  const owner = spawn(process.execPath, args, { detached: true, stdio: ['ignore', 'pipe', 'inherit'] })
  context.owners.push(owner)
  const output = await new Promise<string>(resolve =>
    owner.stdout!.once('data', data => resolve(String(data))),
  )
  return { stopAtMs: Number(output), owner }
}

const waitForExit = async (container: string, stopAtMs: number): Promise<void> => {
  await until('the container to exit', 30_000, async () => (isRunning(container) ? null : true))
  const lateMs = bootMs() - stopAtMs - GRACE_MS
  process.stdout.write(`  exited ${lateMs} ms after its lease and grace period\n`)
  assert.ok(lateMs < 5_000, `${lateMs} ms`)
}

story(
  'after the daemon is killed, the guarded pod is stopped and another pod keeps running',
  async context => {
    const other = start(context, 'web')
    const container = start(context, 'db')
    const { stopAtMs, owner } = await startOwner(context, 'db')
    owner.kill('SIGKILL')
    assert.ok(isRunning(container))
    await waitForExit(container, stopAtMs)
    assert.ok(isRunning(other))
  },
)

story('if the engine is frozen too, the guard kills the processes of the pod directly', async context => {
  const container = start(context, 'kv')
  const { stopAtMs, owner } = await startOwner(context, 'kv')
  owner.kill('SIGKILL')
  context.engine.freeze()
  try {
    await waitForExit(container, stopAtMs)
  } finally {
    context.engine.thaw()
  }
})

story.run()
