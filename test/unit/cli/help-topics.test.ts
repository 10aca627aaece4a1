import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { VERBS, verbNamed } from '../../../cli/commands/verbs.ts'
import { EVERYDAY, topicText } from '../../../cli/help-screens.ts'
import { describeLink, pageOf, topicNames, topics } from '../../../cli/help-topics.ts'
import { renderPage } from '../../../cli/output/markdown.ts'
import { makeStyle } from '../../../cli/output/style.ts'
import { readRequest } from '../../../cli/program.ts'
import { tutti } from '../../harness/fake-terminal.ts'

const PLAIN = makeStyle({ isAscii: false, hasColour: false })
const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

/** Add the new topics at each release, and never remove one. */
const RELEASED_TOPICS =
  `access batches certificates chaos compose concepts containers dashboard docker-clients docker-run
  docker-swarm engines failover fleet images installing kubectl limits marathon mesos metrics networking one-off output
  pods processes projects recovery restarts schedules secrets security sharing site-labels site-rules spikes systemd
  updates upgrading volumes web-sites workload-file`.split(/\s+/)

const run = (...argv: string[]) => tutti('/no/such.sock', argv)

const render = (lines: readonly string[], width = 60): string[] =>
  renderPage(lines.join('\n'), PLAIN, width, target => describeLink('volumes', target)).split('\n')

test('the first screen has 20 commands, fits 80 by 30 characters, and points to the rest', async () => {
  const names = Object.values(EVERYDAY).flatMap(rows => rows.map(([name]) => name))
  assert.is(new Set(names).size, 20)
  assert.equal(
    names.map(name => verbNamed(name)?.name),
    names,
  )
  const { out, code } = await run('help')
  assert.is(code, 0)
  const lines = out.split('\n')
  assert.ok(lines.length <= 30 && lines.every(line => line.length <= 80), out)
  for (const pointer of ['tutti help tutorial', 'tutti help --all', 'tutti COMMAND --help'])
    assert.match(out, pointer)
  for (const argv of [[], ['--help'], ['-h'], ['help', 'help']]) assert.is((await run(...argv)).out, out)
})

test('help --all lists every topic below its section', async () => {
  const { out } = await run('help', '--all')
  for (const { name, section } of topics())
    assert.match(out, new RegExp(`^Manual, ${section.replace('-', ' ')}:\n(.+\n)*  ${name} `, 'm'))
  assert.is((await run('--help', '--all')).out, out)
})

test('every topic of a released version still shows a page', () => {
  assert.equal(
    RELEASED_TOPICS.filter(name => readRequest(['help', name]).type !== 'topic'),
    [],
  )
})

test('every hint in the sources and the manual names an existing topic or command', () => {
  const grep = ['-rhoE', 'tutti help [a-z][a-z-]+', '--exclude=*.1', 'cli', 'node', 'scheduler', 'README.md']
  const hints = new Set(execFileSync('grep', grep, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n'))
  assert.ok(hints.size > 10, 'hints are found')
  const names = [...hints].map(hint => hint.slice('tutti help '.length))
  assert.equal(
    names.filter(name => pageOf(name) === null && verbNamed(name) === undefined),
    [],
  )
})

test('a mistyped topic gets a suggestion', async () => {
  const { code, err } = await run('help', 'netwroking')
  assert.is(code, 2)
  assert.match(err, /did you mean "networking"\?\n.*try: tutti help networking/)
  assert.match((await run('help', 'zzzzzz')).err, 'try: tutti help --all')
  assert.match((await run('networking')).err, 'try: tutti help networking')
})

test('a topic that hides a command says how to get the help of the command', async () => {
  assert.match((await run('help', 'images')).out, /`tutti images --help`\n$/)
  assert.not.match((await run('help', 'access')).out, 'tutti access --help')
})

test('the help of a group of commands lists its subcommands', async () => {
  for (const argv of [
    ['help', 'token'],
    ['token', '--help'],
  ])
    assert.match((await run(...argv)).out, /token create .*\n {2}token ls .*\n {2}token revoke /)
})

test('each page has a title, and only images shares its name with a command', () => {
  assert.ok(topicNames().includes('access'))
  const commands = VERBS.flatMap(({ name, aliases = [] }) => [name, ...aliases])
  assert.equal(
    topicNames().filter(name => commands.includes(name)),
    ['images'],
  )
  for (const { name, title } of topics()) assert.ok(title.length > 2, `${name}.md begins with its title`)
})

test('help TOPIC shows the manual page, and help COMMAND the usage', () => {
  assert.equal(readRequest(['help', 'access']), { type: 'topic', verb: null, topic: 'access' })
  assert.is(readRequest(['help', 'apply']).verb?.name, 'apply')
  assert.is(readRequest(['help', 'images']).type, 'topic')
  assert.is(readRequest(['images', '--help']).verb?.name, 'images')
  assert.throws(() => readRequest(['help', '../../README']), /there is no command/)
  assert.is(pageOf('../../README'), null)
})

test('manual pages wrap at the terminal width, except for examples', () => {
  for (const name of topicNames()) {
    const lines = topicText(name, PLAIN, 80).split('\n')
    const isExample = (line: string) => (pageOf(name) ?? '').includes(`\n${line.slice(2)}\n`)
    assert.equal(
      lines.filter(line => line.length > 80 && /\s/.test(line.trim()) && !isExample(line)),
      [],
      name,
    )
  }
})

test('Markdown is rendered as plain text and aligned columns', () => {
  const page = [
    '# Title',
    '',
    'See **this** [page](../operations/access.md#tokens), `a | b`',
    'and more.',
    '',
    '- one',
    '  item',
    '',
    '| a | b |',
    '|---|---|',
    '| `x \\| y` | two |',
    '',
    '```sh',
    'tutti ps  # as it is',
    '```',
  ]
  assert.equal(render(page), [
    'Title',
    '',
    'See this page (tutti help access), `a | b` and more.',
    '',
    '- one item',
    '',
    '  a      b',
    '  x | y  two',
    '',
    '  tutti ps  # as it is',
    '',
  ])
})

test('a link becomes a command, a URL or a path', () => {
  const targets = [
    'secrets.md',
    '../README.md',
    'https://example.com/a.md',
    '../../../package.json',
    '../../gone/',
  ]
  assert.equal(
    targets.map(target => describeLink('volumes', target)),
    [
      'tutti help secrets',
      'tutti help --all',
      'https://example.com/a.md',
      `${ROOT}package.json`,
      'cli/gone in the repository',
    ],
  )
})

test('comments are hidden, images and diagrams are described, and code stays literal', () => {
  const page = [
    '<!-- one',
    'two -->',
    '',
    '![Three nodes](a.png) `**/a/**` `[x](y)` *so* &lt;b&gt;',
    '',
    '<picture><source srcset="b.png">',
    '<img src="a.png" alt="Pods"></picture>',
    '',
    '```mermaid',
    'graph TD',
    '```',
  ]
  assert.equal(render(page, 100).slice(0, 4), [
    '[Image: Three nodes] **/a/** [x](y) so <b>',
    '',
    '[Image: Pods]',
    '',
  ])
  assert.match(render(page).slice(4).join(' '), /^\[Diagram: open .*volumes\.md in a Markdown viewer\] $/)
})

test('a table that is too wide for columns is stacked', () => {
  const page = [
    '| name | type | meaning |',
    '|---|---|---|',
    '| tutti_a_very_long_metric_name | gauge | a count of pods |',
  ]
  assert.equal(render(page, 40), [
    '  tutti_a_very_long_metric_name',
    '      type: gauge',
    '      meaning: a count of pods',
    '',
  ])
})

test.run()
