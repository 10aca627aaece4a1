/** A hook that holds the latest values of a streaming API response. It reconnects when the stream closes or fails. */
import { useEffect, useState } from 'preact/hooks'
import { lines, type Query, Refusal } from '../api/request.ts'

/** Values arrive in bursts, so rendering is batched at this interval. */
const DRAW_MS = 80
const RETRY_MS = 1_000

export type Streamed<Line> = {
  /** The values, oldest first. */
  readonly lines: readonly (Line & { readonly key: number })[]
  readonly problem: Error | null
}

/** Resolves as soon as the tab is in the foreground. */
const visible = (): Promise<void> =>
  new Promise(resolve => {
    if (document.hidden) document.addEventListener('visibilitychange', () => resolve(), { once: true })
    else resolve()
  })

type Options = {
  /** The number of values to retain. Older values are dropped. */
  readonly max: number
  /**
   * Keeps the stream open while the tab is hidden. By default a hidden tab closes its streams, because browsers allow
   * only six connections per node across all tabs.
   */
  readonly staysOpen?: boolean
}

export const useStream = <Line>(
  path: string,
  query: Query,
  { max, staysOpen = false }: Options,
): Streamed<Line> => {
  const [shown, setShown] = useState<Streamed<Line>['lines']>([])
  const [problem, setProblem] = useState<Error | null>(null)
  useEffect(() => {
    const abort = new AbortController()
    let key = 0
    let fresh: (Line & { readonly key: number })[] = []
    let isFirst = true
    let hidden = new AbortController()
    const hide = (): void => {
      if (document.hidden && !staysOpen) hidden.abort()
    }
    document.addEventListener('visibilitychange', hide, { signal: abort.signal })
    setShown([])
    const draw = (): void => {
      if (fresh.length === 0) return
      const [added, isWhole] = [fresh, isFirst]
      fresh = []
      isFirst = false
      setShown(known => [...(isWhole ? [] : known), ...added].slice(-max))
    }
    const readOnce = async (signal: AbortSignal): Promise<void> => {
      const options = { signal, onOpen: () => setProblem(null) }
      for await (const line of lines<Line>(path, { ...query, follow: 1 }, options))
        fresh.push({ ...line, key: key++ })
    }
    const read = async (): Promise<void> => {
      while (!abort.signal.aborted) {
        if (!staysOpen) await visible()
        hidden = new AbortController()
        try {
          await readOnce(AbortSignal.any([abort.signal, hidden.signal]))
        } catch (thrown) {
          if (abort.signal.aborted) return
          if (!hidden.signal.aborted) setProblem(thrown as Error)
          if (thrown instanceof Refusal && thrown.isFinal) return
        }
        draw()
        // The next stream replays the same values, so its first batch replaces the list.
        isFirst = true
        if (!hidden.signal.aborted) await new Promise(resolve => setTimeout(resolve, RETRY_MS))
      }
    }
    const timer = setInterval(draw, DRAW_MS)
    void read()
    return () => {
      abort.abort()
      clearInterval(timer)
    }
  }, [path, JSON.stringify(query), max, staysOpen])
  return { lines: shown, problem }
}
