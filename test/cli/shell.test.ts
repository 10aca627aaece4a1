/** `tutti shell` in a real terminal: prompt, completion, history and interrupted commands. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FakeApi } from '../harness/api/fake-api.ts'
import { log } from '../harness/fake-cluster.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { run, until } from '../harness/run-command.ts'
import { Tmux } from '../harness/tmux.ts'

const test = suite<{ api: FakeApi; terminal: Tmux }>('shell')

const environment = (api: FakeApi): Record<string, string> => ({
  PATH: process.env.PATH ?? '',
  HOME: api.directory,
  TERM: 'xterm',
  LANG: 'C.UTF-8',
  TUTTI_CONNECT: `unix:${api.socket}`,
  XDG_STATE_HOME: join(api.directory, 'state'),
})

const open = (api: FakeApi): Tmux => Tmux.start([process.execPath, LAUNCHER, 'shell'], environment(api))

test.before.each(async context => {
  context.api = await FakeApi.start()
  context.terminal = open(context.api)
  await context.terminal.see(/birch\*> $|birch\*>$/)
})
test.after.each(async context => {
  context.terminal.stop()
  await context.api.stop()
})

test('the greeting names the cluster and the node, with a star on the leader', async ({ terminal }) => {
  assert.match(
    terminal.screen(),
    /tutti shell · cluster ash-quartet · you are viewing through birch\* \(leader\)/,
  )
})

test('Tab completes commands, flags and live names', async ({ api, terminal }) => {
  terminal.type('sca')
  terminal.press('Tab')
  await terminal.see(/birch\*> scale$/)
  terminal.type('w')
  terminal.press('Tab')
  await terminal.see(/birch\*> scale web=$/)
  terminal.type('5')
  terminal.press('Enter')
  await terminal.see(/web 3\/3 healthy/)
  assert.equal(api.writes[0]?.body, { count: 5 })
  terminal.type('drain ce')
  terminal.press('Tab')
  await terminal.see(/birch\*> drain cedar$/)
})

test('a full-screen command receives all keys, and restores the prompt when it exits', async ({
  terminal,
}) => {
  terminal.enter('top')
  await terminal.see(/by cpu/)
  terminal.type('mq')
  await terminal.see(/birch\*>$/)
  terminal.enter('ps -q')
  await terminal.see(/web\.1\nweb\.2/)
})

test('commands run in the shell, and Up recalls the last one', async ({ terminal }) => {
  terminal.enter('nodes -q')
  await terminal.see(/^ash\nbirch\ncedar\nbirch\*>$/m)
  terminal.press('Up')
  await terminal.see(/birch\*> nodes -q$/)
})

test('a line typed before the first prompt runs, and enters the history', async ({ api }) => {
  const early = open(api)
  try {
    early.enter('nodes -q')
    await early.see(/cedar\nbirch\*>$/)
    early.press('Up')
    await early.see(/birch\*> nodes -q$/)
  } finally {
    early.stop()
  }
})

test('Ctrl-C stops logs -f but not the shell', async ({ api, terminal }) => {
  terminal.enter('logs -f web')
  await terminal.see(/web\.2@birch │ hello from two/)
  api.push(log(3, 'and \u001b]0;owned\u0007 later'))
  await terminal.see(/web\.3@cedar │ and \\x1b\]0;owned\\x07 later/)
  assert.is.not(terminal.title, 'owned')
  terminal.press('C-c')
  await terminal.see(/\^C\nbirch\*>$/)
  await until('the stream to be closed', 5000, () => (api.followers === 0 ? true : null))
  terminal.enter('status')
  await terminal.see(/quorum.*tolerates 1 failure/)
  assert.not.ok(terminal.hasEnded())
})

test('repeated Ctrl-C clears the line and never exits the shell', async ({ terminal }) => {
  terminal.type('rm web')
  terminal.press('C-c', 'C-c', 'C-c')
  await terminal.see(/\^C\nbirch\*>$/)
  assert.not.ok(terminal.hasEnded())
  terminal.enter('nodes -q')
  await terminal.see(/cedar/)
})

test('.actors prints the actor tree, and .help lists the dot commands', async ({ terminal }) => {
  terminal.enter('.actors')
  await terminal.see(/agent\s+0\/1024\s+12[\s\S]*└─ web\.2/)
  terminal.enter('.help')
  await terminal.see(/\.watch SECONDS COMMAND/)
})

test('.on switches to another node, and suggests a name for a typo', async ({ api, terminal }) => {
  terminal.enter('.on ceder')
  await terminal.see(/why: did you mean cedar\?/)
  terminal.enter('.on cedar')
  await terminal.see(/^cedar>$/m)
  terminal.enter('ps')
  await terminal.see(/web\.3[\s\S]*cedar>$/)
  assert.is(
    api.asked
      .filter(each => each.path === 'pods')
      .at(-1)
      ?.query.get('node'),
    'cedar',
  )
  terminal.enter('.on')
  await terminal.see(/birch\*>$/)
})

test('.watch repeats until Ctrl-C, and .timing reports on each command', async ({ terminal }) => {
  terminal.enter('.timing')
  await terminal.see(/timing is on/)
  terminal.enter('.watch 0.1 nodes -q')
  await terminal.see(/cedar\n[\s\S]*cedar\n[\s\S]*cedar\n/)
  terminal.press('C-c')
  await terminal.see(/birch\*>$/)
  assert.match(terminal.screen(), /exit 0/)
})

test('errors are printed and do not exit the shell', async ({ terminal }) => {
  terminal.enter('scael web=3')
  await terminal.see(/did you mean "scale"/)
  terminal.enter(`run 'open`)
  await terminal.see(/unclosed '/)
  terminal.enter('.nonsense')
  await terminal.see(/birch\*>$/)
  assert.not.ok(terminal.hasEnded())
})

test('Ctrl-D exits, and the history is saved without secrets in a private file', async ({
  api,
  terminal,
}) => {
  terminal.enter('nodes -q')
  await terminal.see(/cedar\nbirch\*>$/)
  terminal.enter(' jobs')
  await terminal.see(/web\s+service/)
  terminal.enter('token revoke tutti1_b7k_x')
  await terminal.see(/done · index 241/)
  terminal.press('C-d')
  await terminal.end()
  const file = join(api.directory, 'state', 'tutti', 'history')
  assert.is(readFileSync(file, 'utf8').trim(), 'nodes -q')
  assert.is(statSync(file).mode & 0o777, 0o600)
  const again = open(api)
  try {
    await again.see(/birch\*>$/)
    again.press('Up')
    await again.see(/birch\*> nodes -q$/)
  } finally {
    again.stop()
  }
})

test('lines can be piped in: they run in order, without prompts', async ({ api }) => {
  const done = await run(process.execPath, [LAUNCHER, 'shell'], {
    timeoutMs: 20_000,
    env: environment(api),
    input: 'ps -q\nnodes -q\n',
  })
  assert.is(done.stdout.replace(/\n+$/, '\n'), 'web.1\nweb.2\nweb.3\nash\nbirch\ncedar\n')
  assert.is(done.code, 0)
})

test.run()
