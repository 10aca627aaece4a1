/**
 * `tutti config` and `tutti secret` against the real API: the sources of values, and that secrets are never printed.
 */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../harness/api/api-cluster.ts'
import { spec } from '../harness/api/world.ts'
import { type CliResult, type TuttiOptions, tutti } from '../harness/fake-terminal.ts'

const test = suite('configs and secrets')
test.after.each(closeAll)

const VALUE = 'correct horse battery staple'

const open = async () => {
  const { world, directory } = await startApiCluster()
  const cli = (argv: readonly string[], options?: TuttiOptions): Promise<CliResult> =>
    tutti(join(directory, 'ash.sock'), argv, options)
  const done = async (argv: readonly string[], options?: TuttiOptions): Promise<CliResult> => {
    const result = await cli(argv, options)
    assert.is(result.code, 0, result.err)
    return result
  }
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text)
    return join(directory, name)
  }
  return { world, ask: cli, done, file }
}

test('a config is created from files, variables and literals, then shown, changed and rolled back', async () => {
  const { done, ask: cli, file } = await open()
  const conf = file('nginx.conf', 'server {}\n')
  const variables = file('app.env', '# none\nMODE=fast\n')
  const sources = ['--from-file', conf, '--from-env-file', variables, '--from-env', 'KEY=HOME_OF_KEY']
  await done(['config', 'create', 'app', ...sources, '--from-literal', 'a=b=c'], {
    environment: { HOME_OF_KEY: 'there' },
  })
  const shown = (await done(['config', 'show', 'app'])).out
  for (const text of ['nginx.conf', 'server {}', 'MODE', 'fast', 'there', 'b=c']) assert.match(shown, text)
  assert.is((await done(['config', 'show', 'app', '--key', 'nginx.conf'])).out, 'server {}\n')
  await done(['config', 'set', 'app', '--from-literal', 'MODE=slow', '--remove', 'a'])
  assert.match((await done(['config', 'history', 'app'])).out, /^1 .*\n2 .*in use/m)
  await done(['config', 'set', 'app', '--from-version', '1'])
  assert.is((await done(['config', 'show', 'app', '--key', 'MODE'])).out, 'fast')
  assert.is((await done(['config', 'ls', '-q'])).out, 'app\n')
  await done(['config', 'rm', 'app'])
  assert.is((await cli(['config', 'show', 'app'])).code, 3)
})

test('a secret is read from stdin, and no command prints it', async () => {
  const { world, done, ask: cli } = await open()
  await done(['secret', 'create', 'db', '-'], { input: VALUE })
  const [container] = spec('web').pod.containers
  const envFrom = [{ name: 'PASSWORD', config: 'db', key: 'content' }]
  world.apply(spec('web', { pod: { labels: {}, containers: [{ ...container!, envFrom }] } }))
  const changed = await done(['secret', 'set', 'db', '--from-literal', `content=${VALUE}!`])
  assert.match(changed.err, 'new pods for web')
  assert.match(changed.err, 'is saved in the shell')
  const told: CliResult[] = []
  for (const verb of [
    'secret ls',
    'secret show db',
    'secret history db',
    'workloads',
    'events',
    'audit',
    'explain web',
  ])
    for (const format of ['table', 'wide', 'json', 'yaml'])
      told.push(await done([...verb.split(' '), '-o', format]))
  const refused = await cli(['secret', 'rm', 'db'])
  assert.is(refused.code, 4)
  assert.match(refused.err, 'config/db is used by web')
  for (const { out, err } of [...told, refused, await cli(['config', 'show', 'db'])]) {
    assert.not.match(out + err, VALUE)
    assert.not.match(out + err, Buffer.from(VALUE).toString('base64').slice(0, -4))
    assert.not.match(out + err, 'VFMx')
  }
})

test('missing, duplicate and invalid sources are rejected, and nothing is written', async () => {
  const { world, ask: cli, file } = await open()
  const conf = file('a.conf', 'x')
  const cases: readonly (readonly string[])[] = [
    ['config', 'create', 'app'],
    ['config', 'create', 'app', '/no/such/file'],
    ['config', 'create', 'app', '--from-file', conf, '--from-literal', 'a.conf=y'],
    ['config', 'create', 'app', '--from-env', 'NOT_SET_ANYWHERE'],
    ['config', 'create', 'app', '--from-literal', 'a/b=c'],
    ['config', 'create', 'a/b/c', conf],
    ['secret', 'create', 'db', '--from-file', '-'],
  ]
  for (const argv of cases) assert.is((await cli(argv)).code, 2, argv.join(' '))
  assert.is((await cli(['config', 'set', 'app', conf])).code, 3)
  assert.is(world.log.state.objects.size, 0)
})

test.run()
