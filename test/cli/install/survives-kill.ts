/** The failover check of installation tests: the pod of a killed node is rescheduled. */
import { join } from 'node:path'
import { run, until } from '../../harness/run-command.ts'
import type { Demo } from '../with-demo.ts'

const HEALTHY_WITHIN_MS = 30_000

/**
 * Kills a node of the demo, and waits until its pod is healthy on another node. The first argument is the command that
 * runs Tutti.
 */
export const survivesKill =
  ([program, ...words]: readonly [string, ...string[]], env?: NodeJS.ProcessEnv) =>
  async ({ directory, pidOf }: Demo): Promise<void> => {
    process.kill(pidOf('birch'), 'SIGKILL')
    const args = [...words, 'ps', '--connect', `unix:${join(directory, 'ash', 'tutti.sock')}`, '-o', 'json']
    const healthy = async () => {
      const { stdout } = await run(program, args, {
        timeoutMs: HEALTHY_WITHIN_MS,
        ...(env === undefined ? {} : { env }),
      })
      const { items } = JSON.parse(stdout) as { items: { node: string; health: string }[] }
      return items.filter(pod => pod.node !== 'birch' && pod.health === 'healthy').length === 3 ? true : null
    }
    await until('three healthy pods on two nodes', HEALTHY_WITHIN_MS, healthy)
  }
