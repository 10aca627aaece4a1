/** Waits until pods have terminated, for foreground deletion (`--cascade=foreground`). */
import { isEnded, podsOfWorkload } from '../../../../../scheduler/index.ts'
import type { Gateway } from '../../../../api/gateway/gateway.ts'

/** Limits the wait, because the pods of a lost node may never report their termination. */
const WAIT_MS_MAX = 300_000

type Entries = Pick<Gateway, 'state' | 'entries' | 'commit'>

/** Rechecks `isDone` after each log entry. Returns early if the client disconnects. */
export const untilEnded = async (
  gateway: Entries,
  signal: AbortSignal,
  isDone: () => boolean,
): Promise<void> => {
  // Commit the pending deletion first, or the pods would never be stopped.
  await gateway.commit()
  if (isDone()) return
  const abort = AbortSignal.any([signal, AbortSignal.timeout(WAIT_MS_MAX)])
  const fromIndex = gateway.state().index + 1
  for await (const _ of gateway.entries({ fromIndex, follow: true, signal: abort })) if (isDone()) return
}

/** Waits for the pods that the workload has at the time of the call. */
export const untilPodsEnded = (gateway: Entries, workload: string, signal: AbortSignal): Promise<void> => {
  const ids = podsOfWorkload(gateway.state(), workload).map(pod => pod.id)
  return untilEnded(gateway, signal, () => {
    const { pods } = gateway.state()
    return ids.every(id => isEnded(pods.get(id)?.state ?? 'stopped'))
  })
}
