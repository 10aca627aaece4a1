/** Hooks that poll the API while a component is mounted. */
import { useEffect, useState } from 'preact/hooks'
import { get, type Query } from '../api/request.ts'

export type Loaded<Item> = {
  /** Null until the first response arrives. */
  readonly items: readonly Item[] | null
  readonly problem: Error | null
}

/** Calls `fetchItems` again `everyMs` after each result. Polling restarts when `key` changes. */
export const usePolled = <Item>(
  key: string,
  fetchItems: () => Promise<readonly Item[]>,
  everyMs: number,
): Loaded<Item> => {
  const [loaded, setLoaded] = useState<Loaded<Item>>({ items: null, problem: null })
  useEffect(() => {
    let isDisposed = false
    let timer: ReturnType<typeof setTimeout> | undefined
    const load = async (): Promise<void> => {
      try {
        const items = await fetchItems()
        if (!isDisposed) setLoaded({ items, problem: null })
      } catch (thrown) {
        if (!isDisposed) setLoaded(({ items }) => ({ items, problem: thrown as Error }))
      }
      if (!isDisposed) timer = setTimeout(load, everyMs)
    }
    void load()
    return () => {
      isDisposed = true
      clearTimeout(timer)
    }
  }, [key, everyMs])
  return loaded
}

export const useList = <Item>(path: string, query: Query, everyMs: number): Loaded<Item> =>
  usePolled(JSON.stringify([path, query]), () => get<Item>(path, query), everyMs)
