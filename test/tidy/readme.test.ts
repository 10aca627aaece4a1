/** Every command of the README and of the examples is run by a test, or by CI. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { CLIENTS_HEADING, PAGES_RUN } from '../apps/page-list.ts'
import { parseCommands } from '../harness/docs/page-commands.ts'
import { ROOT, textOf } from './sources.ts'

const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> }
const README = textOf('README.md')
const TUTORIAL = parseCommands(textOf('cli/docs/getting-started/tutorial.md'))

/** The commands that need no cluster, each with the evidence that something else runs it. */
const IS_RUN_ELSEWHERE: Readonly<Record<string, boolean>> = {
  'npm start':
    scripts.start === 'npm run -s setup && node cli/bin.mjs demo' &&
    textOf('test/cli/demo.test.ts').includes("args: ['cli/bin.mjs', 'demo'"),
  'npm test': /^stage \w+ npm test /m.test(textOf('.ci/run')),
}

test('every command of the README is run on a cluster, as part of the tutorial, by the test of the demo, or by CI', () => {
  const untested = parseCommands(README)
    .filter(({ heading }) => heading !== CLIENTS_HEADING)
    .filter(({ host, command }) => !TUTORIAL.some(step => step.host === host && step.command === command))
    .map(({ command }) => command.replace(/ +#.*/, ''))
    .filter(command => IS_RUN_ELSEWHERE[command] !== true)
  assert.equal(untested, [])
})

test('the README has no command in its prose, where no test would find it', () => {
  assert.equal(README.match(/`(sudo|npm|npx|tutti|docker|kubectl|helm|curl) [^`]*`/g), null)
})

test('every example is listed in the index, and run by the application tests or the tutorial', () => {
  const examples = readdirSync(join(ROOT, 'cli/examples')).filter(name => name !== 'README.md')
  for (const name of examples) {
    assert.ok(textOf('cli/examples/README.md').includes(`](${name}/README.md)`), `${name} is listed`)
    const isInTutorial = TUTORIAL.some(({ command }) => command.includes(`cli/examples/${name}`))
    assert.ok(isInTutorial || PAGES_RUN.includes(`cli/examples/${name}/README.md`), `${name} is run`)
  }
})

test.run()
