/** Translates a task's `resources` and `limits`. Pure. */
import type { Port, Resources } from '../../../../scheduler/index.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { invalid } from '../../../diagnostics/errors.ts'

const MEGABYTE = 1_024 * 1_024
const MILLIS = 1_000
/** The limit per task, so that a mistaken range cannot expand to millions of ports. */
const PORTS_MAX = 100
const PORT_MAX = 65_535

/** Sums all entries with the name, because a resource may be split, such as into a reserved and an unreserved part. */
const amountOf = (task: DocumentReader, name: string): number =>
  task
    .maps('resources')
    .filter(each => each.text('name') === name)
    .reduce((sum, each) => sum + each.map('scalar').number('value', 0), 0)

export const readResources = (task: DocumentReader): Resources => {
  if (amountOf(task, 'gpus') > 0)
    throw invalid({
      message: 'resources has gpus, which no offer has',
      try: 'choose nodes by an attribute, and give the container their devices by the parameter device',
    })
  return {
    cpuMillis: Math.round(amountOf(task, 'cpus') * MILLIS),
    memoryBytes: Math.round(amountOf(task, 'mem') * MEGABYTE),
  }
}

/** The CPU limit defaults to 0 (unlimited), so that a task may use idle CPU. */
export const readLimits = (task: DocumentReader): Partial<Resources> => {
  const limits = task.map('limits')
  const amount = (name: string, unit: number): number | undefined => {
    if (!limits.has(name)) return undefined
    const limit = limits.map(name)
    return limit.value('value') === 'Infinity' ? 0 : Math.round(limit.number('value', 0) * unit)
  }
  const memoryBytes = amount('mem', MEGABYTE)
  return { cpuMillis: amount('cpus', MILLIS) ?? 0, ...(memoryBytes === undefined ? {} : { memoryBytes }) }
}

export const writeLimits = ({ cpuMillis, memoryBytes }: Partial<Resources> = {}): JsonMap =>
  omitEmpty<Json>({
    cpus: cpuMillis ? { value: cpuMillis / MILLIS } : null,
    mem: memoryBytes === undefined ? null : { value: memoryBytes / MEGABYTE || 'Infinity' },
  })

export const writeResources = (
  { cpuMillis, memoryBytes }: Resources,
  ports: readonly Port[],
): readonly JsonMap[] => {
  const numbers = [...new Set(ports.flatMap(({ host }) => (host === null ? [] : [host])))]
  return [
    ...(cpuMillis === 0 ? [] : [{ name: 'cpus', scalar: { value: cpuMillis / MILLIS } }]),
    ...(memoryBytes === 0 ? [] : [{ name: 'mem', scalar: { value: memoryBytes / MEGABYTE } }]),
    ...(numbers.length === 0 ? [] : [{ name: 'ports', ranges: { range: rangesOf(numbers) } }]),
  ]
}

const rangesOf = (numbers: readonly number[]): readonly JsonMap[] => {
  const ranges: { begin: number; end: number }[] = []
  for (const number of numbers) {
    const last = ranges.at(-1)
    if (last?.end === number - 1) last.end = number
    else ranges.push({ begin: number, end: number })
  }
  return ranges
}

/** Expands the task's `ports` resources into host port numbers, in order. */
export const portNumbersOf = (task: DocumentReader): readonly number[] => {
  const numbers: number[] = []
  for (const resource of task.maps('resources')) {
    if (resource.text('name') !== 'ports') continue
    for (const range of resource.map('ranges').maps('range')) {
      const [begin, end] = [range.number('begin'), range.number('end')]
      if (begin > end || end > PORT_MAX)
        throw invalid(`the port range ${begin}-${end} must ascend, and end at ${PORT_MAX} at most`)
      if (numbers.length + end - begin >= PORTS_MAX)
        throw invalid(
          `a task has at most ${PORTS_MAX} ports, and its resources have the range ${begin}-${end}`,
        )
      for (let number = begin; number <= end; number++) numbers.push(number)
    }
  }
  return numbers
}
