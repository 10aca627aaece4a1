/** One mutex per volume name. It serializes everything that replaces or deletes a volume's files on this node. */
import { createKeyedLock } from '../runtime/keyed-lock.ts'

export type VolumeLocks = {
  /** Acquires the locks in name order, so that overlapping groups cannot deadlock. Not reentrant. */
  hold<T>(names: readonly string[], work: () => Promise<T>): Promise<T>
}

export const createVolumeLocks = (): VolumeLocks => {
  const { withLock } = createKeyedLock({ concurrencyMax: Number.POSITIVE_INFINITY })
  const hold = <T>(names: readonly string[], work: () => Promise<T>): Promise<T> => {
    const [first, ...rest] = [...names].sort()
    return first === undefined ? work() : withLock(first, () => hold(rest, work))
  }
  return { hold }
}
