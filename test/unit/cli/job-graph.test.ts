/** The dependency graph of batches, as the CLI draws it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { jobsOf, relatedJobs, treeOf } from '../../../cli/output/job-graph.ts'
import { spec } from '../../harness/api/world.ts'
import { workload } from './dashboard/views.ts'

const job = (name: string, after: readonly string[] = []) =>
  workload({
    name,
    spec: spec(name, { kind: 'batch', schedule: after.length > 0 ? { after } : { cron: '0 3 * * *' } }),
  })

const batch = (name: string) => workload({ name, spec: spec(name, { kind: 'batch' }) })

const WORKLOADS = [
  workload(),
  job('report', ['clean', 'costs']),
  job('clean', ['extract']),
  job('mail', ['report']),
  job('extract'),
  job('index', ['extract']),
  job('costs', ['import']),
  batch('import'),
  job('shop/clean', ['extract']),
  job('shop/extract'),
]

const drawn = (names: readonly string[] = []): readonly string[] => {
  const jobs = jobsOf(WORKLOADS)
  return treeOf(names.length === 0 ? jobs : relatedJobs(jobs, names)).map(
    ({ job: { workload: own }, branch }) => `${branch}${own.name}`,
  )
}

test('each batch is drawn once, below one of its predecessors, and services are omitted', () => {
  assert.equal(drawn(), [
    'extract',
    '├─ clean',
    '│  └─ report',
    '│     └─ mail',
    '└─ index',
    'import',
    '└─ costs',
    'shop/extract',
    '└─ shop/clean',
  ])
})

test('a selected batch is drawn with its ancestors and descendants', () => {
  assert.equal(drawn(['costs']), ['import', '└─ costs', '   └─ report', '      └─ mail'])
})

test('a batch with several predecessors is drawn below the selected one', () => {
  const late = [job('a'), job('b', ['a']), job('c', ['b']), job('asked'), job('last', ['c', 'asked'])]
  const rows = treeOf(relatedJobs(jobsOf(late), ['asked']))
  assert.equal(
    rows.map(({ job: { workload: own }, branch }) => `${branch}${own.name}`),
    ['asked', '└─ last'],
  )
})

test('a batch whose predecessor was removed is drawn as a root', () => {
  const [only] = jobsOf([job('report', ['gone'])])
  assert.is(only?.level, 0)
  assert.is(treeOf([only!]).length, 1)
})

test('a chain of 20,000 batches is drawn', () => {
  const chain = Array.from({ length: 20_000 }, (_, at) => job(`b${at}`, at === 0 ? [] : [`b${at - 1}`]))
  assert.is(treeOf(jobsOf(chain.reverse())).length, 20_000)
})

test.run()
