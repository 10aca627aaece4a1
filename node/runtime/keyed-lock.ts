/**
 * A mutex per key, such as a container ID, combined with a semaphore that limits expensive operations across all keys.
 */

export type KeyedLock = {
  withLock<T>(key: string, act: () => Promise<T>): Promise<T>
  /** Like `withLock`, but at most `concurrencyMax` of these calls run at a time. */
  limited<T>(key: string, act: () => Promise<T>): Promise<T>
}

export const createKeyedLock = ({ concurrencyMax }: { readonly concurrencyMax: number }): KeyedLock => {
  const queues = new Map<string, Promise<void>>()
  const waiting: (() => void)[] = []
  let permits = concurrencyMax

  const withLock = <T>(key: string, act: () => Promise<T>): Promise<T> => {
    const result = (queues.get(key) ?? Promise.resolve()).then(act)
    const settled = result.then(
      () => undefined,
      () => undefined,
    )
    queues.set(key, settled)
    void settled.then(() => queues.get(key) === settled && queues.delete(key))
    return result
  }

  const acquire = (): Promise<void> => {
    if (permits === 0) return new Promise(done => waiting.push(done))
    permits--
    return Promise.resolve()
  }

  const release = (): void => {
    const next = waiting.shift()
    if (next === undefined) permits++
    else next()
  }

  const limited = <T>(key: string, act: () => Promise<T>): Promise<T> =>
    withLock(key, async () => {
      await acquire()
      try {
        return await act()
      } finally {
        release()
      }
    })

  return { withLock, limited }
}
