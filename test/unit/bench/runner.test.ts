import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Row, rowOf } from '../../bench/row.ts'
import { BENCHMARKS } from '../../bench/runner/catalog.ts'
import { buildOptions, parseCommandLine } from '../../bench/runner/options.ts'
import { createReport } from '../../bench/runner/printer.ts'

const test = suite('the benchmark runner')

const read = (path: string): string => readFileSync(new URL(`../../bench/${path}`, import.meta.url), 'utf8')

const optionsOf = (name: string, ...args: readonly string[]) =>
  buildOptions(parseCommandLine(args).values, BENCHMARKS[name]!)

test('every benchmark has a quick mode that changes an option, or that its code reads', () => {
  for (const [name, { load }] of Object.entries(BENCHMARKS)) {
    const [, path = ''] = /import\('\.\.\/(.+?)'\)/.exec(String(load)) ?? []
    const quick = { ...optionsOf(name, '--quick'), isQuick: false }
    const changesOption = JSON.stringify(quick) !== JSON.stringify(optionsOf(name))
    assert.ok(changesOption || read(path).includes('isQuick'), `--quick does not shorten ${name}`)
  }
})

test('the README describes every benchmark, and what its quick mode leaves out', () => {
  const [full = '', quick = ''] = read('README.md').split('## Quick mode')
  for (const [name, { quickOmits }] of Object.entries(BENCHMARKS)) {
    assert.ok(full.includes(`\n| \`${name}\` |`), `the first table lacks ${name}`)
    const row = `| \`${name}\` | ${quickOmits} |`
    assert.ok(quickOmits !== '' && quick.includes(row), `the table of quick mode lacks: ${row}`)
  }
})

test('a flag overrides quick mode, which overrides the defaults', () => {
  const pods = (...args: readonly string[]): number =>
    buildOptions(parseCommandLine(args).values, { quick: { pods: 7 } }).pods
  assert.equal([pods(), pods('--quick'), pods('--quick', '--pods', '3')], [50, 7, 3])
})

test('--clients overrides the default of a benchmark', () => {
  assert.equal(optionsOf('api').clients, [1, 64])
  assert.equal(optionsOf('api', '--quick', '--clients', '8,128').clients, [8, 128])
})

test('each row is printed and saved when it is reported, below one header', () => {
  const lines: string[][] = []
  const saved: Row[] = []
  const report = createReport({
    print: line => void lines.push(line.trim().split(/ {2,}/)),
    progress: () => undefined,
    save: rows => void saved.push(...rows),
  })
  report.rows(rowOf('pods/s', 1, 500, 250))
  assert.equal([lines.length, saved.length], [2, 1])
  report.rows(rowOf('p99 ms', 64, 1.5, 3))
  assert.equal(lines, [
    ['clients', 'ours', 'peer', 'ratio', 'name'],
    ['1', '500', '250', '2.000', 'pods/s'],
    ['64', '1.50', '3.00', '0.500', 'p99 ms'],
  ])
})

test.run()
