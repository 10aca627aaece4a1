import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { VERBS } from '../../../cli/commands/verbs.ts'
import { pageOf, topicNames, topics } from '../../../cli/help-topics.ts'
import { renderPage } from '../../../cli/output/markdown.ts'
import { makeStyle } from '../../../cli/output/style.ts'
import { readRequest } from '../../../cli/program.ts'

const PLAIN = makeStyle({ isAscii: false, hasColour: false })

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
    const lines = renderPage(pageOf(name) ?? '', PLAIN, 80).split('\n')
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
    'See **this** [page](access.md#tokens), `a | b`',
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
  assert.equal(renderPage(page.join('\n'), PLAIN, 60).split('\n'), [
    'Title',
    '',
    'See this page (tutti help access), a | b and more.',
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

test.run()
