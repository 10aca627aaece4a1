/**
 * Stops all containers of a node that is no longer a cluster member, because other nodes replace its pods. The agent
 * must be stopped first.
 */
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Runtime } from '../runtime/runtime.ts'

/** A container that was just starting appears in the second round. */
const ROUNDS_MAX = 3

/**
 * Resolves when no container is running, or after `ROUNDS_MAX` attempts. Keeps the containers' logs and releases the
 * pods' shared resources.
 */
export const endContainers = async (
  runtime: Pick<Runtime, 'list' | 'stop' | 'openPods' | 'closePod'>,
  { graceMs, log }: { readonly graceMs: number; readonly log: Log },
): Promise<void> => {
  for (let round = 1; round <= ROUNDS_MAX; round++) {
    try {
      const running = (await runtime.list()).filter(container => container.state === 'running')
      if (running.length === 0) {
        for (const pod of await runtime.openPods()) await runtime.closePod(pod)
        return
      }
      await Promise.all(running.map(container => runtime.stop(container.key, graceMs)))
      log.warn('stopped containers, because this node is no longer a member', { count: running.length })
    } catch (thrown) {
      log.error('failed to stop some containers, which may still be running', { error: messageOf(thrown) })
    }
  }
}
