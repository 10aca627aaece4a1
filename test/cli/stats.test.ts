/** Resource usage of containers and nodes: tables, JSON, and the live view in a real terminal. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerStatsView } from '../../node/dialects/native/schema/stats.ts'
import { FakeApi } from '../harness/api/fake-api.ts'
import { tutti } from '../harness/fake-terminal.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { Tmux } from '../harness/tmux.ts'

const MEGABYTE = 1024 * 1024

const use = (pod: string, changes: Partial<ContainerStatsView> = {}): ContainerStatsView => ({
  pod,
  podId: `id-${pod}`,
  container: 'main',
  node: 'ash',
  cpuMillis: 125,
  cpuLimitMillis: null,
  memoryBytes: 34 * MEGABYTE,
  memoryLimitBytes: 128 * MEGABYTE,
  receivedBytes: 1_000,
  sentBytes: null,
  readBytes: null,
  writtenBytes: null,
  processes: 3,
  ...changes,
})

const test = suite<{ api: FakeApi }>('stats')
test.before.each(async context => {
  const api = await FakeApi.start()
  api.stats = [
    use('web.10', { cpuMillis: 900, cpuLimitMillis: 2_000 }),
    use('web.2', { memoryBytes: 60 * MEGABYTE }),
    use('web.2', { container: 'side', cpuMillis: null, memoryBytes: null, processes: null }),
  ]
  api.nodeStats = [
    {
      node: 'ash',
      pods: 2,
      cpuMillis: 1_500,
      cpuTotalMillis: 4_000,
      memoryBytes: 1024 * MEGABYTE,
      memoryTotalBytes: 8192 * MEGABYTE,
      diskBytes: null,
      diskTotalBytes: null,
      error: null,
    },
  ]
  context.api = api
})
test.after.each(({ api }) => api.stop())

test("without a TTY, stats prints one table like Docker's, sorted by name", async ({ api }) => {
  const { out, code } = await tutti(api.socket, ['stats', 'web'])
  assert.is(code, 0)
  assert.equal(
    out.split('\n').map(line => line.split(/\s{2,}/).join('|')),
    [
      'NAME|NODE|CPU|MEMORY|NET IN / OUT|DISK READ / WRITE|PIDS',
      'web.2/main|ash|12.5%|60M / 128M|1000B / -|-|3',
      'web.2/side|ash|-|-|1000B / -|-|-',
      'web.10|ash|90.0% / 200.0%|34M / 128M|1000B / -|-|3',
      '',
    ],
  )
  assert.equal(api.asked.at(-1)?.query.getAll('target'), ['web'])
  const { items } = JSON.parse((await tutti(api.socket, ['stats', '-o', 'json'])).out)
  assert.equal(items.length, 3)
})

test('without a TTY, top prints plain text', async ({ api }) => {
  const { out } = await tutti(api.socket, ['top', '--sort', 'memory'])
  assert.match(out, /^NODE.*\nash +2 +150\.0% \/ 400\.0% +1G \/ 8G.*\n\nNAME.*\nweb\.2\/main/)
  assert.is((await tutti(api.socket, ['top', '-q'])).out.split('\n')[0], 'ash')
})

test('top refreshes, sorts on a key press, and restores the terminal on q and on SIGTERM', async ({
  api,
}) => {
  const tmux = Tmux.start(
    ['sh', '-c', `echo before; ${process.execPath} ${LAUNCHER} top; stty -a; exec sh`],
    {
      PATH: process.env.PATH ?? '',
      TERM: 'xterm',
      TUTTI_CONNECT: `unix:${api.socket}`,
    },
  )
  try {
    await tmux.see(/by cpu[\s\S]*web\.10[\s\S]*web\.2\/main/)
    tmux.type('m')
    await tmux.see(/by memory[\s\S]*web\.2\/main[\s\S]*web\.10/)
    api.stats = [use('api.1')]
    await tmux.see(/by memory[\s\S]*api\.1/)
    tmux.type('q')
    assert.match(await tmux.see(/before[\s\S]* icanon/), /^before\n/)
    tmux.enter(`clear; ${process.execPath} ${LAUNCHER} top & sleep 4; kill $!; wait $!; stty -a; echo over`)
    assert.match(await tmux.see(/over\n/), / icanon/)
  } finally {
    tmux.stop()
  }
})

test.run()
