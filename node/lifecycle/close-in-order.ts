/**
 * Closes resources in reverse order, each with a timeout, so that the daemon exits even if a disk or a container engine
 * hangs.
 */
import type { Clock } from '../async/clock.ts'
import type { Log } from '../diagnostics/log.ts'

/** The timeout for each resource. A resource that exceeds it is released when the process exits. */
export const CLOSE_WITHIN_MS = 5_000

/** Empties the list. Continues after a resource that fails or hangs. */
export const closeAll = async (
  opened: (() => unknown)[],
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<void> => {
  for (const close of opened.splice(0).reverse()) {
    const { promise: deadline, resolve: expire } = Promise.withResolvers<'late'>()
    const cancel = clock.after(CLOSE_WITHIN_MS, () => expire('late'))
    const result = await Promise.race([Promise.resolve().then(close), deadline]).catch(thrown => {
      log.warn('resource failed to close', { error: String(thrown) })
    })
    cancel()
    if (result === 'late') log.warn('resource did not close in time', { withinMs: CLOSE_WITHIN_MS })
  }
}
