/** The launcher under an old and a new Node.js: arguments, exit codes, signals, error messages and loaded modules. */
import { spawn } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { FakeApi } from '../harness/api/fake-api.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { type Finished, run, until } from '../harness/run-command.ts'

/** The current Node.js, and the system's if installed. Debian's is older than Tutti requires. */
const NODES = [process.execPath, ...['/usr/bin/node', '/usr/local/bin/node'].filter(path => existsSync(path))]
const ROOT = new URL('../../', import.meta.url).href
/** Prints the URL of each module that the process loads. */
const LIST_MODULES = `data:text/javascript,${encodeURIComponent(`
  import { writeSync } from 'node:fs'
  import { registerHooks } from 'node:module'
  registerHooks({
    load(url, context, next) {
      writeSync(2, url + '\\n')
      return next(url, context)
    },
  })`)}`
/** The cores, the daemon, and all packages except commander. Importing node:http also loads Node's WebSocket. */
const SLOW_TO_LOAD =
  /^(raft|gossip|scheduler\/(?!names\/namespace\.ts|rules\/network\/ranges\.ts)|node\/(main|agent|consensus|runtime)|node_modules\/(?!commander\/)|node:http$)/
/** `tutti ps` loads 47 files. The scheduler's entry file alone would add 160. */
const PS_FILES_MAX = 60

const test = suite<{ api: FakeApi }>('launcher')

test.before(async context => {
  context.api = await FakeApi.start()
})
test.after(async context => {
  await context.api.stop()
})

const launch = (node: string, api: FakeApi, argv: readonly string[]): Promise<Finished> =>
  run(node, [LAUNCHER, ...argv], {
    timeoutMs: 20_000,
    env: {
      PATH: process.env.PATH,
      HOME: api.directory,
      TUTTI_CONNECT: `unix:${api.socket}`,
      TUTTI_COMPLETION_MS: '5000',
    },
  })

test('the launcher passes output and exit code through, under any Node.js', async ({ api }) => {
  for (const node of NODES) {
    const listed = await launch(node, api, ['ps', '-q'])
    assert.equal(listed, { code: 0, stdout: 'web.1\nweb.2\nweb.3\n', stderr: '' }, node)
    const refused = await launch(node, api, ['psx'])
    assert.is(refused.code, 2, node)
    assert.match(refused.stderr, /did you mean "ps"/)
  }
})

test('the launcher is directly executable', async ({ api }) => {
  const done = await run(LAUNCHER, ['nodes', '-q'], {
    timeoutMs: 20_000,
    env: { PATH: process.env.PATH, TUTTI_CONNECT: `unix:${api.socket}` },
  })
  assert.is(done.stdout, 'ash\nbirch\ncedar\n')
})

test('the launcher forwards SIGINT and SIGTERM, and returns the exit code', async ({ api }) => {
  for (const node of NODES) {
    for (const [signal, code] of [
      ['SIGINT', 130],
      ['SIGTERM', 143],
    ] as const) {
      const before = api.asked.length
      const child = spawn(node, [LAUNCHER, 'events', '-f'], {
        stdio: ['ignore', 'ignore', 'inherit'],
        env: { PATH: process.env.PATH, TUTTI_CONNECT: `unix:${api.socket}` },
      })
      const ended = new Promise(resolve => child.once('exit', resolve))
      await until('following', 10_000, () => (api.asked.length > before ? true : null))
      child.kill(signal)
      assert.is(await ended, code, `${node} ${signal}`)
    }
  }
})

test('killing the launcher terminates its child process', async ({ api }) => {
  for (const node of NODES) {
    const child = spawn(node, [LAUNCHER, 'events', '-f'], {
      stdio: 'ignore',
      env: { PATH: process.env.PATH, TUTTI_CONNECT: `unix:${api.socket}` },
    })
    await until('following', 10_000, () => (api.followers === 1 ? true : null))
    child.kill('SIGKILL')
    await until('the child process to exit', 10_000, () => (api.followers === 0 ? true : null))
  }
})

test('tutti start keeps its arguments and exit code although it gets extra Node.js flags', async ({
  api,
}) => {
  for (const node of NODES) {
    const refused = await launch(node, api, ['start', '--listen', 'no where'])
    assert.is(refused.code, 2, refused.stderr)
    assert.match(refused.stderr, /^error: --listen no where is not an address\n/, node)
  }
})

test('missing packages are reported with the command that installs them', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-launcher-'))
  try {
    mkdirSync(join(directory, 'cli'))
    cpSync(LAUNCHER, join(directory, 'cli', 'bin.mjs'))
    cpSync(join(dirname(LAUNCHER), 'main.ts'), join(directory, 'cli', 'main.ts'))
    for (const node of NODES) {
      const done = await run(node, [join(directory, 'cli', 'bin.mjs'), 'ps'], { timeoutMs: 10_000 })
      assert.is(done.code, 1)
      assert.match(
        done.stderr,
        /^error: the packages of Tutti are not installed\n {3}why: .*node_modules.*\n {3}try: cd .* && npm install --include=dev\n$/,
      )
    }
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test('the CLI exits quietly when its output pipe is closed', async ({ api }) => {
  const done = await run('/bin/sh', ['-c', `"${process.execPath}" "${LAUNCHER}" ps -o json | head -c 1`], {
    timeoutMs: 10_000,
    env: { PATH: process.env.PATH, TUTTI_CONNECT: `unix:${api.socket}` },
  })
  assert.equal(done, { code: 0, stdout: '{', stderr: '' })
})

test('tutti ps loads only a small part of the program', async ({ api }) => {
  const done = await run(process.execPath, ['--import', LIST_MODULES, LAUNCHER, 'ps'], {
    timeoutMs: 20_000,
    env: { PATH: process.env.PATH, HOME: api.directory, TUTTI_CONNECT: `unix:${api.socket}` },
  })
  assert.is(done.code, 0, done.stderr)
  const modules = done.stderr
    .trim()
    .split('\n')
    .map(url => url.replace(ROOT, ''))
  assert.ok(modules.includes('cli/commands/ps.ts'), `the list has the module of the command: ${done.stderr}`)
  assert.equal(
    modules.filter(module => SLOW_TO_LOAD.test(module)),
    [],
  )
  const files = modules.filter(module => !module.startsWith('node:'))
  assert.ok(files.length <= PS_FILES_MAX, `${files.length} files:\n${files.join('\n')}`)
})

test('completion offers live names, and prints no error when no node responds', async ({ api }) => {
  const done = await launch(process.execPath, api, ['complete', '--', 'scale', 'w'])
  assert.is(done.stdout, 'web=\t3/3 healthy\n:6\n')
  const dead = await run(process.execPath, [LAUNCHER, 'complete', '--', 'scale', ''], {
    timeoutMs: 10_000,
    env: { PATH: process.env.PATH, TUTTI_CONNECT: 'unix:/no/such.sock' },
  })
  assert.equal(dead, { code: 0, stdout: ':4\n', stderr: '' })
})

test('the bash script completes commands, live names and --flag=value in a real bash', async ({ api }) => {
  const complete = async (line: string, words: string): Promise<string> => {
    const script = `
      tutti() { "${process.execPath}" "${LAUNCHER}" "$@"; }
      command() { shift 0; "$@"; }
      source <(tutti completion bash)
      COMP_LINE='${line}' COMP_POINT=${line.length} COMP_WORDS=(${words}) COMP_CWORD=$((\${#COMP_WORDS[@]}-1))
      compopt() { :; }
      _tutti
      printf '%s\\n' "\${COMPREPLY[@]}"`
    const done = await run('/bin/bash', ['--norc', '-c', script], {
      timeoutMs: 10_000,
      env: { PATH: process.env.PATH, TUTTI_CONNECT: `unix:${api.socket}`, TUTTI_COMPLETION_MS: '5000' },
    })
    return done.stdout.trim() + done.stderr
  }
  assert.is(await complete('tutti sca', 'tutti sca'), 'scale')
  assert.is(await complete('tutti logs we', 'tutti logs we'), 'web\nweb.1\nweb.2\nweb.3')
  assert.is(await complete('tutti ps --output=y', 'tutti ps --output = y'), 'yaml')
  assert.is(await complete('tutti drain $(touch x)', `tutti drain '$(touch x)'`), '')
})

test('every supported shell has a completion script', async ({ api }) => {
  for (const shell of ['bash', 'zsh', 'fish', 'powershell']) {
    const done = await launch(process.execPath, api, ['completion', shell])
    assert.is(done.code, 0)
    assert.match(done.stdout, /tutti complete|complete --/, shell)
  }
  assert.is((await launch(process.execPath, api, ['completion', 'tcsh'])).code, 2)
})

test.run()
