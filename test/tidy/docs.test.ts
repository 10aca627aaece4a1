/** The npm scripts, source paths and help topics that the docs name exist. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { NOUNS, verbNamed } from '../../cli/commands/verbs.ts'
import { pageOf } from '../../cli/help-topics.ts'
import { TOP_FOLDERS } from '../dependency-rule.ts'
import { FILES, PAGES, ROOT, textOf } from './sources.ts'

const SOURCE_PATH = new RegExp(`\`((?:\\./)?(?:${TOP_FOLDERS.join('|')})/[\\w./-]*)\``, 'g')

const findAll = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found)

const exists = (path: string): boolean => existsSync(join(ROOT, path))

test('every npm script that a page names exists', () => {
  const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> }
  const missing = PAGES.flatMap(page =>
    findAll(textOf(page), /npm run ([a-z:-]+)/g)
      .filter(name => !(name in scripts))
      .map(name => `${page}: npm run ${name}`),
  )
  assert.equal(missing, [])
})

test('every source path that a page names in backticks exists', () => {
  const missing = PAGES.flatMap(page =>
    findAll(textOf(page), SOURCE_PATH)
      .filter(path => !exists(path))
      .map(path => `${page}: ${path}`),
  )
  assert.equal(missing, [])
})

test('every `tutti help TOPIC` in the source and the pages names a topic or a command', () => {
  const isKnown = (name: string): boolean =>
    pageOf(name) !== null || verbNamed(name) !== undefined || NOUNS.has(name)
  const mentions = [...FILES.filter(file => !file.startsWith('test/')), ...PAGES].flatMap(file =>
    findAll(textOf(file), /\btutti help ([a-z][a-z\d-]*)/g).map(name => ({ file, name })),
  )
  assert.ok(mentions.length > 10, `only ${mentions.length} mentions were found`)
  assert.equal(
    mentions.filter(({ name }) => !isKnown(name)),
    [],
  )
})

test.run()
