/** Every link and image of every page resolves. External links are only checked for their form, because tests have no network. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PAGES, ROOT, textOf } from './sources.ts'

const findAll = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, found = '']) => found)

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

/** The targets of Markdown links and images, of link definitions, of autolinks, and of HTML attributes. */
const listTargets = (page: string): string[] => {
  const text = withoutCodeBlocks(page).replace(/`[^`\n]*`/g, '')
  return [
    ...findAll(text, /\]\(([^)\s]*)[^)]*\)/g),
    ...findAll(text, /^\[[^\]^]+\]: +(\S+)/gm),
    ...findAll(text, /<(https?:[^>]*)>/g),
    ...findAll(text, /\b(?:src|href)="([^"]*)"/g),
    ...findAll(text, /\bsrcset="([^"]*)"/g).flatMap(list => findAll(list, /(?:^|,) *([^\s,]+)/g)),
  ]
}

const isExternal = (link: string): boolean => /^[a-z]+:/.test(link)

/** An HTTPS URL in canonical form, with a public hostname and without credentials. */
const isWellFormed = (link: string): boolean => {
  const url = URL.parse(link)
  if (url === null || url.protocol !== 'https:' || url.username !== '') return false
  return /\.[a-z]{2,}$/.test(url.hostname) && [link, `${link}/`].includes(url.href)
}

const LINKS = PAGES.flatMap(page => listTargets(textOf(page)).map(link => ({ page, link })))

const RELATIVE_LINKS = LINKS.filter(({ link }) => !isExternal(link)).map(({ page, link }) => {
  const [path = '', anchor] = link.split('#')
  const target = path === '' && anchor !== undefined ? page : join(dirname(page), path)
  return { name: `${page}: ${link}`, isEmpty: link === '', target, anchor }
})

test('every relative link and image points to an existing file', () => {
  const broken = RELATIVE_LINKS.filter(({ isEmpty, target }) => isEmpty || !existsSync(join(ROOT, target)))
  assert.equal(
    broken.map(({ name }) => name),
    [],
  )
})

test('every link anchor matches a heading of its target page', () => {
  const broken = RELATIVE_LINKS.filter(
    ({ target, anchor }) =>
      anchor !== undefined && PAGES.includes(target) && !listAnchors(textOf(target)).includes(anchor),
  ).map(({ name }) => name)
  assert.equal(broken, [])
})

test('every external link is a well-formed HTTPS URL', () => {
  assert.equal(
    LINKS.filter(({ link }) => isExternal(link) && !isWellFormed(link)),
    [],
  )
  const malformed = ['http://a.org/', 'https:/a.org', 'https://ash:7700', 'https://a.org/a b', 'htps://a.org']
  assert.equal(malformed.filter(isWellFormed), [])
})

test('links are found in Markdown and HTML, also in dot folders, but not in code', () => {
  const page = [
    '[`a`](a.md#top "title") ![b](b.png) <https://d.org> `[no](code.md)`',
    '[c]: c.md',
    '<picture><source srcset="f.png 1x, g.png 2x"><img src="e.png"></picture>',
    '```html',
    '<img src="block.png">',
    '```',
  ]
  const expected = ['a.md#top', 'b.png', 'c.md', 'https://d.org', 'e.png', 'f.png', 'g.png']
  assert.equal(listTargets(page.join('\n')), expected)
  assert.ok(PAGES.includes('.github/CONTRIBUTING.md'), 'the pages of dot folders are checked')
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
