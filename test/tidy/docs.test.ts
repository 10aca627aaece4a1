/** The npm scripts, source paths, links and anchors that the docs name exist. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { TOP_FOLDERS } from '../dependency-rule.ts'
import { PAGES, ROOT, textOf } from './sources.ts'

const SOURCE_PATH = new RegExp(`\`((?:\\./)?(?:${TOP_FOLDERS.join('|')})/[\\w./-]*)\``, 'g')

const findAll = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found)

const exists = (path: string): boolean => existsSync(join(ROOT, path))

const withoutCodeBlocks = (text: string): string => text.replace(/^ *```[\s\S]*?^ *```/gm, '')

/** The anchors that GitHub generates for a page's headings. A repeated heading gets a numeric suffix. */
const listAnchors = (text: string): string[] =>
  findAll(withoutCodeBlocks(text), /^#{1,6} +(.+)$/gm)
    .map(heading =>
      heading
        .replace(/\]\([^)]*\)/g, '')
        .toLowerCase()
        .replace(/[^\p{L}\p{N}_ -]/gu, '')
        .replaceAll(' ', '-'),
    )
    .map((slug, at, slugs) => {
      const repeats = slugs.slice(0, at).filter(earlier => earlier === slug).length
      return repeats === 0 ? slug : `${slug}-${repeats}`
    })

const LINKS = PAGES.flatMap(page =>
  findAll(withoutCodeBlocks(textOf(page)), /\]\((?!https?:)([^)\s]+)[^)]*\)/g).map(link => {
    const [path = '', anchor] = link.split('#')
    return { name: `${page}: ${link}`, target: path === '' ? page : join(dirname(page), path), anchor }
  }),
)

test('every npm script that a README names exists', () => {
  const { scripts } = JSON.parse(textOf('package.json')) as { scripts: Record<string, string> }
  const missing = PAGES.filter(page => page.endsWith('README.md')).flatMap(page =>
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

test('every relative link points to an existing file', () => {
  const broken = LINKS.filter(({ target }) => !exists(target)).map(({ name }) => name)
  assert.equal(broken, [])
})

test('every link anchor matches a heading of its target page', () => {
  const broken = LINKS.filter(
    ({ target, anchor }) =>
      anchor !== undefined && PAGES.includes(target) && !listAnchors(textOf(target)).includes(anchor),
  ).map(({ name }) => name)
  assert.equal(broken, [])
})

test('anchors drop punctuation, number repeated headings, and ignore code blocks', () => {
  const page = [
    '# `tutti up`, step-by-step',
    '```sh',
    '# a comment',
    '```',
    '## Limits',
    '### [Limits](a.md)',
  ]
  assert.equal(listAnchors(page.join('\n')), ['tutti-up-step-by-step', 'limits', 'limits-1'])
})

test.run()
