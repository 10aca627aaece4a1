/** Turns a long job with a progress callback into a stream. A slow reader gets only the latest progress. */
import type { Clock } from '../../../async/clock.ts'
import { createNotifier } from '../../../async/stream.ts'
import type { Progress, Report } from '../../../backups/volumes/volume-backups.ts'
import { type Failure, failureOf } from '../../../diagnostics/errors.ts'

/** The progress is repeated at this interval, so that proxies do not close an idle connection. */
const REPEAT_MS = 10_000

export type JobEvent<Item> =
  | { readonly type: 'progress'; readonly progress: Progress }
  | { readonly type: 'done'; readonly items: readonly Item[] }
  | { readonly type: 'error'; readonly failure: Failure }

/** Starts the job at once. It continues whether or not the stream is read. */
export const streamJob = <Item>(
  { clock, first }: { readonly clock: Clock; readonly first: Progress },
  job: (report: Report) => Promise<readonly Item[]>,
): AsyncIterable<JobEvent<Item>> => {
  const notifier = createNotifier()
  let latest: JobEvent<Item> = { type: 'progress', progress: first }
  const publish = (event: JobEvent<Item>): void => {
    if (latest.type === 'progress') latest = event
    notifier.notify()
  }
  job(progress => publish({ type: 'progress', progress })).then(
    items => publish({ type: 'done', items }),
    thrown => publish({ type: 'error', failure: failureOf(thrown) }),
  )
  return (async function* () {
    for (;;) {
      const changed = notifier.next()
      const event: JobEvent<Item> = latest
      yield event
      if (event.type !== 'progress') return
      const cancel = clock.after(REPEAT_MS, notifier.notify)
      await changed
      cancel()
    }
  })()
}
