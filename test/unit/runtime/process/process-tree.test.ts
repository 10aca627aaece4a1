import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../../node/async/clock.ts'
import {
  createProcessTrees,
  membersOf,
  type ProcessRow,
  parseRow,
} from '../../../../node/runtime/process/process-tree.ts'

const story = suite('the processes of a container')
const MARK = 'pod-1/main/1000'
const LEADER = { pid: 100, startTicks: 7 }
const lineage = { leader: LEADER, mark: MARK, folder: '/pods/1' }

const row = (pid: number, over: Partial<ProcessRow> = {}): ProcessRow => ({
  pid,
  startTicks: 7,
  state: 'S',
  parent: 1,
  group: pid,
  session: pid,
  mark: null,
  folder: null,
  ...over,
})

const membersAmong = (rows: readonly ProcessRow[]): number[] => membersOf(rows, lineage).map(({ pid }) => pid)

story("a process tree has the leader's session, marked processes and all their descendants", () => {
  const rows = [
    row(100),
    row(101, { session: 100 }),
    row(200, { mark: MARK }),
    row(201, { parent: 200, session: 200 }),
    row(202, { parent: 201 }),
    row(300),
    row(301, { mark: 'pod-1/main/2000' }),
  ]
  assert.equal(membersAmong(rows), [100, 101, 200, 201, 202])
})

story("a reused pid is not taken for the container's leader", () => {
  assert.equal(membersAmong([row(100, { startTicks: 9 }), row(101, { session: 100 })]), [])
})

story('a marked session whose leader has exited is included completely', () => {
  assert.equal(membersAmong([row(201, { session: 200, mark: MARK }), row(202, { session: 200 })]), [201, 202])
})

story("a user's terminal session is not included because one process inherited the mark", () => {
  const rows = [row(200), row(201, { session: 200, parent: 200, mark: MARK }), row(202, { session: 200 })]
  assert.equal(membersAmong(rows), [201])
})

story('a process without an environment is identified by its working directory', () => {
  const rows = [row(200, { folder: '/pods/1/work' }), row(300, { folder: '/pods/11/work' })]
  assert.equal(membersAmong(rows), [200])
})

story('zombies are excluded', () => {
  assert.equal(membersAmong([row(100, { state: 'Z' }), row(101, { session: 100 })]), [101])
})

story('a stat line is parsed whatever the process name contains', () => {
  const stat = `42 (a) b (c) S 7 40 39 0 -1 4194304 98 0 0 0 0 0 0 0 20 0 1 0 44368 3133440`
  const folder = () => '/pods/1/work'
  assert.equal(parseRow(stat, `PATH=/bin\0TUTTI_RUN=${MARK}\0`, folder), {
    pid: 42,
    startTicks: 44368,
    state: 'S',
    parent: 7,
    group: 40,
    session: 39,
    mark: MARK,
    folder: null,
  })
  const ofPerson = parseRow(stat, 'TERM=xterm\0PATH=/bin\0', folder)
  assert.equal([ofPerson?.mark, ofPerson?.folder], [null, null])
  assert.is(parseRow(stat, '', folder)?.folder, '/pods/1/work')
  assert.is(parseRow('', '', folder), null)
})

story('the grace period starts with the signal, however long the process scan takes', async () => {
  const mark = `family-test/main/${process.pid}`
  const script = `trap 'sleep 0.2; exit 0' TERM; echo ready; while :; do sleep 0.05; done`
  const child = spawn('sh', ['-c', script], { detached: true, env: { ...process.env, TUTTI_RUN: mark } })
  await once(child.stdout, 'data')
  const clock = systemClock()
  let isSearching = true
  const monotonicMs = () => clock.monotonicMs() - (isSearching ? 10_000 : 0)
  const ended = createProcessTrees({ ...clock, monotonicMs }).terminate(
    { leader: null, mark, folder: '/none' },
    5_000,
  )
  isSearching = false
  assert.is(await ended, true)
  assert.is(child.exitCode ?? (await once(child, 'exit'))[0], 0)
})

story.run()
