/** Checks the properties that all translations share on Chronos jobs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../../node/api/manifests/json.ts'
import { acceptDocument } from '../../../../node/api/manifests/shared-workload.ts'
import { JOBS } from '../../../../node/dialects/marathon/chronos/translation.ts'
import { toCsv } from '../../../../node/dialects/marathon/chronos/view.ts'
import { loadCalendar, nextTime } from '../../../../node/schedules/calendar.ts'
import type { Workload } from '../../../../scheduler/index.ts'
import { PROPERTIES } from '../../../contract/dialects/suite.ts'

const EXAMPLES: readonly Json[] = [
  {
    name: 'nightly export',
    command: 'export',
    schedule: 'R5/2026-12-24T18:00:00/P1D',
    scheduleTimeZone: 'Europe/Berlin',
    epsilon: 'PT15M',
    concurrent: true,
    disabled: true,
    retries: 5,
    maxCompletionTime: 600,
    highPriority: true,
    cpus: 0.5,
    mem: 64,
    runAsUser: 'www',
    fetch: [{ uri: 'http://files.example.com/export.sh', executable: true }],
    environmentVariables: [{ name: 'A', value: '1' }],
    constraints: [['rack', 'EQUALS', 'r1']],
    container: {
      type: 'DOCKER',
      image: 'export:1',
      forcePullImage: true,
      network: 'HOST',
      volumes: [
        { containerPath: '/in', hostPath: '/srv/in', mode: 'RO' },
        { containerPath: '/out', external: { name: 'out' } },
      ],
      parameters: [{ key: 'cap-add', value: 'NET_ADMIN' }],
    },
  },
  {
    name: 'report',
    command: '/bin/report',
    arguments: ['-v'],
    shell: false,
    uris: ['http://files.example.com/report.tgz'],
    parents: ['nightly export'],
    container: { type: 'DOCKER', image: 'report:1' },
  },
]

for (const { name, check } of PROPERTIES) test(name, () => check({ translation: JOBS, examples: EXAMPLES }))

/** Returns the run times on the day before daylight saving time begins, and on the next two days. */
const timesOf = (job: Json): readonly string[] => {
  const { schedule } = acceptDocument(JOBS, null, job).change.spec
  assert.ok(schedule !== undefined && 'interval' in schedule)
  const times: string[] = []
  let atMs: number | null = Date.parse('2026-03-28T00:00:00Z')
  while (times.length < 3 && atMs !== null) {
    atMs = nextTime(schedule, atMs)
    if (atMs !== null) times.push(new Date(atMs).toISOString().slice(5, 16))
  }
  return times
}

test('across a DST change, a job with a time zone keeps its local hour, and one without keeps its interval', async () => {
  await loadCalendar([{ interval: 'P1D' }])
  const job = { name: 'wake', command: 'ring', schedule: 'R/2026-03-01T06:30:00Z/P1D' }
  assert.equal(timesOf(job), ['03-28T06:30', '03-29T06:30', '03-30T06:30'])
  assert.equal(timesOf({ ...job, scheduleTimeZone: 'Europe/Berlin' }), [
    '03-28T05:30',
    '03-29T04:30',
    '03-30T04:30',
  ])
  const hours = { ...job, schedule: 'R/2026-03-01T06:30:00Z/PT24H', scheduleTimeZone: 'Europe/Berlin' }
  assert.equal(timesOf(hours), ['03-28T05:30', '03-29T05:30', '03-30T05:30'])
})

test('the dependency graph distinguishes namespaces, and has one line for each job', () => {
  const rowOf = (name: string, document: Json) => {
    const { spec, manifest } = acceptDocument(JOBS, null, document).change
    return { spec: { ...spec, name }, manifests: { chronos: manifest.text } } as unknown as Workload
  }
  const jobs = [
    rowOf('load', { name: 'load', command: 'a', schedule: 'R/2026-03-01T06:30:00Z/P1D' }),
    rowOf('shop/load', { name: 'shop/load', command: 'a', schedule: 'R/2026-03-01T06:30:00Z/P1D' }),
    rowOf('shop/sum', { name: 'sum', command: 'b', parents: ['load'] }),
  ]
  const lines = ['load', 'shop/load', 'shop/sum'].map(name => `node,${name},fresh,idle\n`)
  assert.is(toCsv(jobs), `${lines.join('')}link,shop/load,shop/sum\n`)
  const [odd] = [rowOf('a_b', { name: 'a\nb', command: 'a', schedule: 'R/2026-03-01T06:30:00Z/P1D' })]
  assert.is(toCsv([odd!]), 'node,a b,fresh,idle\n')
})

test.run()
