/**
 * Watches: streams the current objects if the client requests them, and then every change, as one JSON event per line.
 */
import { withHeartbeats } from '../../../../async/stream.ts'
import { statusOf } from '../../core/errors.ts'
import type { KubernetesDeps, ObjectChange } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { versionWithin } from '../../core/row-metadata.ts'
import type { Writer } from './documents.ts'
import { isIn, type ListInput, readList } from './list.ts'

/**
 * The interval at which an idle watch sends a bookmark with the latest resourceVersion, from which the client can
 * resume.
 */
const BOOKMARK_MS = 30_000

type Event = { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: KubernetesObject }

export type WatchInput = ListInput & {
  readonly writer: Writer
  /** Adds the fields that only some callers may read (`Kind.reveal`). */
  reveal(object: KubernetesObject): Promise<KubernetesObject>
}

export async function* watchLines(deps: KubernetesDeps, input: WatchInput): AsyncGenerator<string> {
  const { gateway, clock } = deps
  const { options, writer, reveal } = input
  const over = new AbortController()
  const cancel = options.timeoutMs === null ? null : clock.after(options.timeoutMs, () => over.abort())
  const signal = AbortSignal.any([input.signal, over.signal])
  const write = async ({ type, object }: Event): Promise<string> =>
    lineOf(type, writer.one(await reveal(object)))
  const bookmark = (index: number, annotations?: Readonly<Record<string, string>>): string => {
    const metadata = { resourceVersion: String(index), creationTimestamp: null }
    return lineOf('BOOKMARK', writer.bookmark({ ...metadata, ...(annotations && { annotations }) }))
  }
  try {
    let fromIndex = options.watchedFromIndex
    if (fromIndex === null) {
      const { objects, index } = await readList(deps, input)
      for (const object of objects) {
        yield await write({ type: 'ADDED', object })
        await input.pace()
      }
      if (options.marksInitialEnd && options.allowsBookmarks)
        yield bookmark(index, { 'k8s.io/initial-events-end': 'true' })
      fromIndex = index + 1
    }
    /**
     * The index for the next bookmark. It was read at the previous event or bookmark, and the watch has been idle
     * since, so all changes up to it are sent.
     */
    let sentIndex = fromIndex - 1
    const events = eventsFrom(deps, input, { fromIndex, signal })
    const everyMs = options.allowsBookmarks ? BOOKMARK_MS : null
    for await (const event of everyMs === null ? events : withHeartbeats(events, null, everyMs, clock)) {
      if (event === null) yield bookmark(sentIndex)
      else if (event === 'too old') {
        yield lineOf('ERROR', tooOld(fromIndex - 1, gateway.state().index))
        return
      } else yield await write(event)
      sentIndex = gateway.state().index
    }
  } finally {
    cancel?.()
  }
}

const lineOf = (type: string, object: unknown): string => `${JSON.stringify({ type, object })}\n`

const tooOld = (index: number, current: number) =>
  statusOf({ code: 410, reason: 'Expired', message: `too old resource version: ${index} (${current})` })

async function* eventsFrom(
  { gateway }: KubernetesDeps,
  input: ListInput,
  { fromIndex, signal }: { readonly fromIndex: number; readonly signal: AbortSignal },
): AsyncGenerator<Event | 'too old'> {
  for await (const entry of gateway.entries({ fromIndex, follow: true, signal })) {
    if ('type' in entry) {
      yield 'too old'
      return
    }
    /**
     * Events are held back by one, because only the last event of a log entry may carry the entry's own resourceVersion
     * (`versionWithin`).
     */
    let waiting: Event | null = null
    for (const event of eventsOf(input, input.kind.changes(gateway.state(), entry))) {
      if (waiting !== null) yield withVersion(waiting, versionWithin(entry.index))
      waiting = event
      await input.pace()
    }
    if (waiting !== null) yield withVersion(waiting, String(entry.index))
  }
}

/**
 * Converts changes to events. An object that stops matching the selector is DELETED for this client, and one that
 * starts matching is ADDED.
 */
function* eventsOf({ namespace, options }: ListInput, changes: Iterable<ObjectChange>): Generator<Event> {
  const matches = (object: KubernetesObject | null): object is KubernetesObject =>
    object !== null && isIn(object, namespace) && options.isSelected(object)
  for (const { before, after } of changes) {
    if (matches(after)) yield { type: matches(before) ? 'MODIFIED' : 'ADDED', object: after }
    else if (matches(before)) yield { type: 'DELETED', object: before }
  }
}

const withVersion = ({ type, object }: Event, resourceVersion: string): Event => ({
  type,
  object: { ...object, metadata: { ...object.metadata, resourceVersion } },
})
