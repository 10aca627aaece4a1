/**
 * Entry point of the benchmarks. Each one compares Tutti with a baseline (`peer`): another program measured in the same
 * run, or a performance target. Prints a table; `--out` writes `{"rows":[{"name","clients","ours","peer","ratio"}]}`.
 *
 * `npm run bench -- [NAME…] [--quick] [--seconds N] [--clients 1,16] [--trials N] [--nodes 5,50] [--pods N]
 * [--members 10,100] [--days N] [--minutes N] [--match TEXT] [--traces FOLDER] [--out FILE] [--plot FILE.svg]`
 */

import { writeFileSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { plot } from './plot.ts'
import type { Row } from './row.ts'
import { BENCHMARKS } from './runner/catalog.ts'
import { buildOptions, parseCommandLine } from './runner/options.ts'
import { createReport, type Output } from './runner/printer.ts'

const QUICK_SECONDS_MAX = 120

const { values: flags, positionals } = parseCommandLine(process.argv.slice(2))
const names = Object.keys(BENCHMARKS)
const selected = positionals.length === 0 ? names.filter(name => !BENCHMARKS[name]!.isOptIn) : positionals
const unknown = selected.filter(name => !names.includes(name))
if (unknown.length > 0) {
  console.error(`error: unknown benchmark ${unknown.join(', ')}\n  try: ${names.join(', ')}`)
  process.exit(2)
}

const heartbeat = new Worker(new URL('runner/heartbeat.ts', import.meta.url))
heartbeat.unref()
const rows: Row[] = []
const output: Output = {
  print(line) {
    console.log(line)
    heartbeat.postMessage(null)
  },
  progress(text) {
    console.error(`  … ${text}`)
    heartbeat.postMessage(text)
  },
  save(completed) {
    rows.push(...completed)
    if (flags.out !== undefined) writeFileSync(flags.out, `${JSON.stringify({ rows }, null, 2)}\n`)
  },
}

for (const name of selected) {
  const benchmark = BENCHMARKS[name]!
  const report = createReport(output)
  const startedMs = performance.now()
  output.print(`\n${name}`)
  heartbeat.postMessage(name)
  if (flags.quick) report.note(`quick mode leaves out ${benchmark.quickOmits}`)
  const run = await benchmark.load()
  await run(buildOptions(flags, benchmark), report)
  const seconds = Math.round((performance.now() - startedMs) / 1_000)
  report.note(`took ${seconds} s`)
  if (flags.quick && seconds > QUICK_SECONDS_MAX)
    console.error(`warning: quick mode should take at most ${QUICK_SECONDS_MAX} s; is the machine busy?`)
}
if (flags.plot !== undefined) writeFileSync(flags.plot, plot(rows))
process.exit(0)
