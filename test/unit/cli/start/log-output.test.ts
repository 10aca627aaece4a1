/** The daemon's log: formats, summaries of repeated warnings, and its order relative to the banner. */
import { closeSync, fstatSync, openSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { makeStyle } from '../../../../cli/output/style.ts'
import { formatRecord, isJournal, type LogFormat, type LogRecord } from '../../../../cli/start/log-format.ts'
import { HELD_LINES_MAX, LogOutput, STARTUP_HOLD_MS } from '../../../../cli/start/log-output.ts'
import { SUMMARY_INTERVAL_MS, TRACKED_MAX } from '../../../../cli/start/repeated-warnings.ts'

const style = makeStyle({ isAscii: false, hasColour: false })
const JSON_FILE: LogFormat = { encoding: 'json', destination: 'file', style }
const stalled = (lateMs: number): LogRecord => ({ level: 40, time: 0, actor: 'swim', lateMs, msg: 'stalled' })

const open = ({ summarizes = true, awaitsBanner = false } = {}) => {
  const records: LogRecord[] = []
  const timers = new Set<{ readonly delayMs: number; readonly action: () => void }>()
  const output = new LogOutput({
    format: JSON_FILE,
    summarizes,
    awaitsBanner,
    write: line => records.push(JSON.parse(line)),
    after(delayMs, action) {
      const timer = { delayMs, action }
      timers.add(timer)
      return () => timers.delete(timer)
    },
  })
  const pass = (ms: number): void => {
    for (const timer of [...timers]) if (timer.delayMs <= ms && timers.delete(timer)) timer.action()
  }
  return { output, records, timers, pass }
}

test('JSON lines keep their fields, and the journal gets a priority before each', () => {
  const line = '{"level":40,"time":0,"actor":"swim","lateMs":153.9,"msg":"stalled"}\n'
  assert.is(formatRecord(stalled(153.9), JSON_FILE), line)
  const journal = (level: number) =>
    formatRecord({ ...stalled(153.9), level }, { ...JSON_FILE, destination: 'journal' })
  assert.is(journal(40), `<4>${line}`)
  assert.equal(
    [20, 30, 50].map(level => journal(level).slice(0, 3)),
    ['<7>', '<6>', '<3>'],
  )
})

test('a text line has a timestamp, except in the journal', () => {
  const text = (destination: LogFormat['destination']) =>
    formatRecord(
      { ...stalled(153.9), why: 'busy', try: 'tutti doctor' },
      { encoding: 'text', destination, style },
    )
  const rest = 'warn  stalled: busy actor=swim lateMs=154 try="tutti doctor"\n'
  assert.is(text('file'), `1970-01-01T00:00:00.000Z ${rest}`)
  assert.is(text('journal'), `<4>${rest}`)
  assert.is(text('terminal').replace(/^\d\d:\d\d:\d\d /, ''), rest)
})

test('text from elsewhere cannot forge a log line or control the terminal', () => {
  const text = 'a\n<3>b\u001b[2J\u009b'
  for (const encoding of ['json', 'text'] as const) {
    const record = { level: 40, time: 0, msg: text, why: text, error: text, nested: { text }, [text]: 1 }
    assert.match(formatRecord(record, { encoding, destination: 'journal', style }), /^<4>[ -~]+\n$/)
  }
})

test('an inherited JOURNAL_STREAM does not apply to a redirected stream', () => {
  const descriptor = openSync('/dev/null', 'w')
  const { dev, ino } = fstatSync(descriptor, { bigint: true })
  const found = [`${dev}:${ino}`, `${dev}:${ino + 1n}`, undefined].map(each => isJournal(descriptor, each))
  closeSync(descriptor)
  assert.equal(found, [true, false, false])
})

test('a warning is written at once, and its repeats once a minute with their count and worst value', () => {
  const { output, records, timers, pass } = open()
  for (const lateMs of [900, 200, 840, 300]) output.add(stalled(lateMs))
  assert.equal(records.splice(0), [stalled(900)])
  pass(SUMMARY_INTERVAL_MS)
  output.add(stalled(150))
  assert.equal(records.splice(0), [{ ...stalled(840), times: 3 }])
  pass(SUMMARY_INTERVAL_MS)
  assert.equal(records.splice(0), [{ ...stalled(150), times: 1 }])
  pass(SUMMARY_INTERVAL_MS)
  assert.is(timers.size, 0, 'a quiet node has no timer')
  output.add(stalled(170))
  assert.equal(records, [stalled(170)])
})

test('errors, and warnings about different subjects, are not summarised', () => {
  const { output, records } = open()
  const dead = (member: string, incarnation: number) => ({
    level: 40,
    time: 0,
    member,
    incarnation,
    msg: 'member-dead',
  })
  const error = { ...stalled(1), level: 50 }
  const all = [dead('a', 0), dead('b', 0), dead('a', 1), error, error]
  for (const record of all) output.add(record)
  assert.equal(records, all)
})

test('without summaries, each repeat is written', () => {
  const { output, records } = open({ summarizes: false })
  for (const lateMs of [1, 2]) output.add(stalled(lateMs))
  assert.equal(records, [stalled(1), stalled(2)])
})

test('the number of tracked warnings is bounded, and after a flush every occurrence is counted', () => {
  const { output, records, timers } = open()
  for (let n = 0; n < 6 * TRACKED_MAX; n++) output.add({ ...stalled(n), pod: n % (2 * TRACKED_MAX) })
  assert.is(timers.size, TRACKED_MAX)
  output.flush()
  assert.is(timers.size, 0)
  assert.is(
    records.reduce((sum, { times = 1 }) => sum + Number(times), 0),
    6 * TRACKED_MAX,
  )
})

test('log lines follow the banner, however long it takes', async () => {
  const { output, records, pass } = open({ awaitsBanner: true, summarizes: false })
  output.add(stalled(1))
  await output.withBanner(async () => {
    output.add(stalled(2))
    pass(STARTUP_HOLD_MS)
    assert.equal(records, [])
  })
  output.add(stalled(3))
  assert.equal(records, [1, 2, 3].map(stalled))
})

test('a slow or verbose startup shows its log without waiting for the banner', () => {
  const { output, records, pass } = open({ awaitsBanner: true, summarizes: false })
  for (const lateMs of [1, 2]) {
    output.add(stalled(lateMs))
    pass(STARTUP_HOLD_MS)
    assert.equal(records.splice(0), [stalled(lateMs)])
  }
  for (let n = 0; n < HELD_LINES_MAX; n++) output.add(stalled(n))
  assert.is(records.length, HELD_LINES_MAX)
})

test.run()
