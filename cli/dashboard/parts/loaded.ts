/** Hooks that poll the API while a component is mounted. */
import { useEffect, useState } from 'preact/hooks'
import { get, type Query } from '../api/request.ts'

export type Loaded<Item> = {
  /** Null until the first response arrives. */
  readonly items: readonly Item[] | null
  readonly problem: Error | null
}

export const useList = <Item>(path: string, query: Query, everyMs: number): Loaded<Item> => {
  const [loaded, setLoaded] = useState<Loaded<Item>>({ items: null, problem: null })
  const asked = JSON.stringify([path, query])
  useEffect(() => {
    let isOver = false
    let timer: ReturnType<typeof setTimeout> | undefined
    const load = async (): Promise<void> => {
      try {
        const items = await get<Item>(path, query)
        if (!isOver) setLoaded({ items, problem: null })
      } catch (thrown) {
        if (!isOver) setLoaded(({ items }) => ({ items, problem: thrown as Error }))
      }
      if (!isOver) timer = setTimeout(load, everyMs)
    }
    void load()
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }, [asked, everyMs])
  return loaded
}
