/** Waits for the end of pods, as a client asks with `--cascade=foreground`. */
import { isEnded, podsOfWorkload } from '../../../../../scheduler/index.ts'
import type { Gateway } from '../../../../api/gateway/gateway.ts'

/** The pods of a lost node may never tell their end. */
const WAIT_MS_MAX = 300_000

type Entries = Pick<Gateway, 'state' | 'entries' | 'commit'>

/** Ends early when the client goes away. */
export const untilEnded = async (
  gateway: Entries,
  signal: AbortSignal,
  isOver: () => boolean,
): Promise<void> => {
  // Pods only end once they are told to.
  await gateway.commit()
  if (isOver()) return
  const ending = AbortSignal.any([signal, AbortSignal.timeout(WAIT_MS_MAX)])
  const fromIndex = gateway.state().index + 1
  for await (const _ of gateway.entries({ fromIndex, follow: true, signal: ending })) if (isOver()) return
}

/** Those that the workload has now. */
export const untilPodsEnded = (gateway: Entries, workload: string, signal: AbortSignal): Promise<void> => {
  const ids = podsOfWorkload(gateway.state(), workload).map(pod => pod.id)
  return untilEnded(gateway, signal, () => {
    const { pods } = gateway.state()
    return ids.every(id => isEnded(pods.get(id)?.state ?? 'stopped'))
  })
}
