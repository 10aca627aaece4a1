/** Logs and events against a fake node: merging, line prefixes, control characters and following. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FakeApi } from '../harness/api/fake-api.ts'
import { event, log } from '../harness/fake-cluster.ts'
import { FakeTerminal, tutti } from '../harness/fake-terminal.ts'
import { until } from '../harness/run-command.ts'

const test = suite<{ api: FakeApi }>('logs')

test.before.each(async context => {
  context.api = await FakeApi.start()
})
test.after.each(async context => {
  await context.api.stop()
})

test('each log line is prefixed with its pod and node, padded to the longest prefix', async ({ api }) => {
  assert.is(
    (await tutti(api.socket, ['logs', 'web'])).out,
    'web.1@ash   │ hello from one\nweb.2@birch │ hello from two\n',
  )
})

test('SGR sequences pass only with colour on, and other escape sequences only with --raw', async ({
  api,
}) => {
  api.logs = [log(1, '\u001b[31mred\u001b[0m \u001b[2J\u001b]52;c;eA==\u0007 \r back')]
  const plain = await tutti(api.socket, ['logs', 'web', '-q'])
  assert.is(plain.out, 'red \\x1b[2J\\x1b]52;c;eA==\\x07 \\x0d back\n')
  const coloured = await tutti(api.socket, ['logs', 'web', '-q'], { environment: { FORCE_COLOR: '1' } })
  assert.ok(coloured.out.startsWith('\u001b[31mred\u001b[0m \\x1b[2J'))
  const raw = await tutti(api.socket, ['logs', 'web', '-q', '--raw'])
  assert.ok(raw.out.includes('\u001b[2J'))
})

test('a gap in the logs is marked', async ({ api }) => {
  api.logs = [log(2, 'birch unreachable', { stream: 'gap' })]
  assert.match((await tutti(api.socket, ['logs', 'web'])).out, /web\.2@birch │ — birch unreachable —/)
})

test('-o jsonl prints one value per line, and --tail and --container are sent', async ({ api }) => {
  const { out } = await tutti(api.socket, ['logs', 'web', '-o', 'jsonl', '--tail', '5', '-c', 'main'])
  assert.equal(
    out
      .trimEnd()
      .split('\n')
      .map(line => JSON.parse(line)),
    api.logs,
  )
  const asked = api.asked.find(each => each.path === 'logs/web')
  assert.equal(
    [asked?.query.get('tail'), asked?.query.get('container'), asked?.query.get('follow')],
    ['5', 'main', null],
  )
})

test('--since accepts a duration or a time, and -n a number or "all"', async ({ api }) => {
  const asked = async (...words: string[]) => {
    await tutti(api.socket, ['logs', 'web', ...words])
    return api.asked.findLast(each => each.path.startsWith('logs'))?.query
  }
  const ageOf = async (text: string) =>
    Date.now() - Date.parse((await asked('--since', text))?.get('since') ?? '')
  for (const [text, ms] of [
    ['10m', 600_000],
    ['1h30m', 5_400_000],
    ['90', 90_000],
  ] as const)
    assert.ok(Math.abs((await ageOf(text)) - ms) < 5_000, text)
  for (const [text, at] of [
    ['2026-01-31T12:00:00Z', '2026-01-31T12:00:00.000Z'],
    ['2026-01-31T12:00:00+02:00', '2026-01-31T10:00:00.000Z'],
    ['1769860800', '2026-01-31T12:00:00.000Z'],
    ['2026-01-31', new Date(2026, 0, 31).toISOString()],
  ] as const)
    assert.is((await asked('--since', text))?.get('since'), at)
  assert.is((await asked('-n', '7'))?.get('tail'), '7')
  assert.is((await asked('-n', 'all'))?.get('tail'), null)
  const wrong = await tutti(api.socket, ['logs', 'web', '--since', 'yesterday'])
  assert.is(wrong.code, 2)
  assert.match(wrong.err, /--since 10m/)
})

test('several targets are one request, and piped logs of one pod have no prefix', async ({ api }) => {
  await tutti(api.socket, ['logs', 'web.1', 'api'])
  const several = api.asked.find(each => each.path === 'logs')
  assert.equal(several?.query.getAll('target'), ['web.1', 'api'])
  assert.is((await tutti(api.socket, ['logs', 'web.1'])).out, 'hello from one\n')
  assert.match((await tutti(api.socket, ['logs', 'web.1', '-t'])).out, /^\S+T\S+Z hello from one\n$/)
  assert.match((await tutti(api.socket, ['logs', 'web.1'], { isTTY: true })).out, /web\.1@ash/)
  api.logs = [log(1, 'birch unreachable', { stream: 'gap' })]
  const gap = await tutti(api.socket, ['logs', 'web.1'])
  assert.equal([gap.out, gap.err], ['', '— birch unreachable —\n'])
})

test('each pod has its own stable colour', async ({ api }) => {
  const coloured = async () =>
    (await tutti(api.socket, ['logs', 'web'], { environment: { FORCE_COLOR: '1' } })).out
  const first = await coloured()
  const colours = first
    .trimEnd()
    .split('\n')
    .map(line => line.slice(0, line.indexOf('m')))
  assert.is(new Set(colours).size, 2, first)
  api.logs = [...api.logs].reverse()
  assert.equal((await coloured()).trimEnd().split('\n').reverse(), first.trimEnd().split('\n'))
})

test('--previous uses its own route, and the error says when an older node lacks it', async ({ api }) => {
  assert.match((await tutti(api.socket, ['logs', 'web', '--previous', '--tail', '5'])).out, /hello from one/)
  assert.is(api.asked.find(each => each.path === 'logs/web/previous')?.query.get('tail'), '5')
  api.missingPath = 'logs/web/previous'
  const refused = await tutti(api.socket, ['logs', 'web', '-p'])
  assert.is(refused.code, 4)
  assert.match(refused.err, /older version/)
})

test('-f follows until Ctrl-C', async ({ api }) => {
  const controller = new AbortController()
  const terminal = new FakeTerminal()
  const following = tutti(api.socket, ['logs', '-f', 'web'], { terminal, signal: controller.signal })
  await until('the first lines', 5000, () => (terminal.out.includes('two') ? true : null))
  api.push(log(3, 'later'))
  await until('the later line', 5000, () => (terminal.out.includes('web.3@cedar │ later') ? true : null))
  controller.abort()
  assert.is((await following).code, 130)
})

test('events prints past events, and follows new ones with -f', async ({ api }) => {
  const { out } = await tutti(api.socket, ['events', '--from', '200'])
  assert.match(out, /240\s+node\/ash\s+✗ dead\s+no reply/)
  assert.is(api.asked[0]?.query.get('from'), '200')
  const controller = new AbortController()
  const terminal = new FakeTerminal()
  const following = tutti(api.socket, ['events', '-f', '-o', 'json'], { terminal, signal: controller.signal })
  await until('the first events', 5000, () => (terminal.out.split('\n').length === 3 ? true : null))
  api.push(event('web.2', 'healthy'))
  await until('the next event', 5000, () => (terminal.out.split('\n').length === 4 ? true : null))
  assert.is(JSON.parse(terminal.out.trimEnd().split('\n')[2] ?? '').verb, 'healthy')
  controller.abort()
  assert.is((await following).code, 130)
})

test.run()
