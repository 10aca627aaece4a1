/** Installs Tutti as users do, in empty folders and with the machine's own Node, and runs the demo with it. */
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { GIT } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { run } from '../../harness/run-command.ts'
import { type Demo, withDemo } from '../with-demo.ts'
import { survivesKill } from './survives-kill.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const INSTALLED_WITHIN_MS = 200_000
const HEALTHY_WITHIN_MS = 30_000
const NOBODY = 65534
const TEST_TOOLS = [
  '@biomejs/biome',
  '@kubernetes/client-node',
  'axe-core',
  'fast-check',
  'knip',
  'playwright-core',
  'typescript',
  'uvu',
]
/**
 * The environment of a user's shell. It has the registry settings, but neither npm's variables nor the Node.js that npm
 * installed into the clone, so an installed Tutti must bring its own.
 */
const SHELL = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_|TUTTI_)/i.test(name))),
  PATH: (process.env.PATH ?? '')
    .split(delimiter)
    .filter(folder => !folder.includes('node_modules'))
    .join(delimiter),
  // npm has cached most packages for the clone. Revalidating them would take a third of the installation time.
  npm_config_prefer_offline: 'true',
}

const test = suite<{ directory: string }>('install')

test.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-install-'))
  chmodSync(context.directory, 0o755)
})
test.after.each(context => {
  rmSync(context.directory, { recursive: true })
})

const runIn = async (folder: string, program: string, args: readonly string[]): Promise<string> => {
  mkdirSync(folder, { recursive: true })
  const done = await run('/usr/bin/env', ['-C', folder, program, ...args], {
    timeoutMs: INSTALLED_WITHIN_MS,
    env: SHELL,
  })
  assert.is(done.code, 0, `${program} ${args.join(' ')}: ${done.stdout}${done.stderr}`)
  return done.stdout
}

const demoOf = (program: string, directory: string) => ({
  program,
  args: ['demo', '--runtime', 'process'],
  directory,
  env: { ...SHELL, HOME: directory },
})

/** Exercises `cp` and YAML output, whose dependencies are each bundled in a special way. */
const copiesAndPrintsYaml =
  (tutti: string) =>
  async ({ directory }: Demo): Promise<void> => {
    const node = ['--connect', `unix:${join(directory, 'ash', 'tutti.sock')}`]
    const [there, here] = [join(directory, 'there'), join(directory, 'here')]
    writeFileSync(there, 'copied')
    await runIn(directory, tutti, ['cp', ...node, there, 'web.1:/copy'])
    await runIn(directory, tutti, ['cp', ...node, 'web.1:/copy', here])
    assert.is(readFileSync(here, 'utf8'), 'copied')
    assert.match(await runIn(directory, tutti, ['ps', ...node, '-o', 'yaml']), /^ +(- )?name: web\.1$/m)
  }

test('a packed Tutti installs globally, and its cluster survives kill -9', async ({ directory }) => {
  const packed = await runIn(ROOT, 'npm', ['pack', '--silent', '--pack-destination', directory])
  const prefix = join(directory, 'prefix')
  await runIn(join(directory, 'empty'), 'npm', [
    'install',
    '-g',
    '--prefix',
    prefix,
    join('..', packed.trim()),
  ])
  const installed = join(prefix, 'lib', 'node_modules', 'tutti')
  const files = readdirSync(installed, { recursive: true, encoding: 'utf8' })
  assert.equal(
    files.filter(file => file.endsWith('.ts')),
    [],
    'no sources are installed',
  )
  assert.ok(files.includes('cli/examples/wordpress/compose.yaml'), 'the examples are installed')
  const tutti = join(prefix, 'bin', 'tutti')
  const page = await run(tutti, ['help', 'systemd'], { timeoutMs: HEALTHY_WITHIN_MS, env: SHELL })
  assert.match(
    page.stdout,
    /tutti\s+help\s+installing/,
    'the package finds its manual, and links between its sections',
  )
  const engine = [
    '--runtime',
    'docker',
    '--docker-socket',
    '/no/such.sock',
    '--data',
    join(directory, 'node'),
  ]
  const refused = await run(tutti, ['start', ...engine], { timeoutMs: HEALTHY_WITHIN_MS, env: SHELL })
  assert.match(refused.stderr, /container engine at \/no\/such\.sock does not respond/)
  const isRoot = process.getuid?.() === 0
  const demo = { ...demoOf(tutti, directory), ...(isRoot ? { id: NOBODY } : {}) }
  await withDemo(demo, async running => {
    await copiesAndPrintsYaml(tutti)(running)
    await survivesKill([tutti], SHELL)(running)
  })
})

test('Tutti installs from a git repository as a local dependency', async ({ directory }) => {
  need(GIT)
  const repository = join(directory, 'repository')
  const ignored = readFileSync(join(ROOT, '.gitignore'), 'utf8').split('\n')
  cpSync(ROOT, repository, {
    recursive: true,
    filter: path => ![...ignored, '.git/'].includes(`${relative(ROOT, path).split(sep)[0]}/`),
  })
  // The test tools would take half of the time, and none is needed to build the package.
  const manifest = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8'))
  for (const tool of TEST_TOOLS) delete manifest.devDependencies[tool]
  writeFileSync(join(repository, 'package.json'), JSON.stringify(manifest))
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@localhost']
  await runIn(repository, 'git', ['init', '--quiet'])
  await runIn(repository, 'git', ['add', '--all'])
  await runIn(repository, 'git', [...identity, 'commit', '--quiet', '--message', 'all'])
  const project = join(directory, 'project')
  await runIn(project, 'npm', ['install', `git+file://${repository}`])
  assert.equal(
    readdirSync(join(project, 'node_modules')).filter(name => !/^(\.|node-linux-)/.test(name)),
    ['tutti'],
    'nothing but Tutti and its Node is installed',
  )
  const tutti = join(project, 'node_modules', '.bin', 'tutti')
  await withDemo(demoOf(tutti, project), async demo => {
    assert.match(demo.output, /^ {3}npx tutti ps /m)
    await survivesKill([tutti], SHELL)(demo)
  })
})

test.run()
