/** Parses the command line of the benchmarks. A flag overrides quick mode, which overrides the defaults. */
import { parseArgs } from 'node:util'
import type { BenchOptions } from '../row.ts'
import type { Benchmark } from './catalog.ts'

const STRING = { type: 'string' } as const

export const parseCommandLine = (args: readonly string[]) =>
  parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      quick: { type: 'boolean', default: false },
      seconds: STRING,
      clients: STRING,
      trials: STRING,
      nodes: STRING,
      pods: STRING,
      members: STRING,
      days: STRING,
      minutes: STRING,
      match: STRING,
      traces: STRING,
      out: STRING,
      plot: STRING,
    },
  })

type Flags = ReturnType<typeof parseCommandLine>['values']

export const buildOptions = (flags: Flags, benchmark: Pick<Benchmark, 'quick' | 'clients'>): BenchOptions => {
  const quick = flags.quick ? benchmark.quick : {}
  return {
    isQuick: flags.quick,
    seconds: parseNumber(flags.seconds) ?? quick.seconds ?? 3,
    clients: parseNumbers(flags.clients) ?? quick.clients ?? benchmark.clients ?? [1, 16, 64, 256],
    trials: parseNumber(flags.trials) ?? quick.trials ?? null,
    nodes: parseNumbers(flags.nodes) ?? quick.nodes ?? null,
    pods: parseNumber(flags.pods) ?? quick.pods ?? 50,
    members: parseNumbers(flags.members) ?? quick.members ?? [10, 100, 1_000],
    days: parseNumber(flags.days) ?? quick.days ?? 100,
    minutes: parseNumber(flags.minutes) ?? quick.minutes ?? 15,
    match: flags.match ?? quick.match ?? '',
    traces: flags.traces ?? quick.traces ?? null,
  }
}

const parseNumber = (flag: string | undefined): number | undefined =>
  flag === undefined ? flag : Number(flag)

const parseNumbers = (flag: string | undefined): readonly number[] | undefined =>
  flag?.split(',').filter(Boolean).map(Number)
