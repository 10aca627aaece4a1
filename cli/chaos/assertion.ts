/** An invariant that the user asserts for a workload during a chaos run, such as `web.healthy>=2`. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import { usage } from '../command.ts'

export type Assertion = {
  readonly text: string
  readonly workload: string
  holds(workload: WorkloadView): boolean
}

const COMPARISONS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  '>=': (a, b) => a >= b,
  '<=': (a, b) => a <= b,
  '=': (a, b) => a === b,
}

/** Throws E_USAGE. */
export const parseAssertion = (text: string): Assertion => {
  const [, workload = '', field = '', sign = '', count = ''] =
    /^(.+)\.(healthy|running)\s*(>=|<=|=)\s*(\d{1,6})$/.exec(text.trim()) ?? []
  const compare = COMPARISONS[sign]
  if (compare === undefined)
    throw usage(`"${text}" is not a valid assertion`, {
      try: "--assert 'web.healthy>=2'; also running, <= and =",
    })
  return {
    text,
    workload,
    holds: view => compare(view[field as 'healthy' | 'running'], Number(count)),
  }
}
