/** The manual's index lists every page, and the troubleshooting page quotes messages that exist. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FILES, PAGES, textOf, withoutComments } from './sources.ts'

const MANUAL = 'cli/docs/'
const INDEX = `${MANUAL}README.md`

/** Terms that readers search for. The index must lead from each to a page that uses it. */
const SEARCH_TERMS = [
  'high availability',
  'service discovery',
  'reverse proxy',
  'load balancing',
  'zero-downtime deployment',
  'backup',
  'rollback',
  'scale to zero',
  'preemption',
  'eviction',
  'fencing',
  'split brain',
  'overlay network',
  'CIDR',
  'RBAC',
  'environment variable',
  'cluster autoscaler',
]

const findLinkedPages = (text: string): string[] =>
  [...text.matchAll(/\]\(([\w-]+\/[\w-]+\.md)\)/g)].map(([, path]) => MANUAL + path)

const mentions = (text: string, term: string): boolean =>
  text.replace(/\s+/g, ' ').toLowerCase().includes(term.toLowerCase())

test('the index lists every page once, under the heading of its folder', () => {
  const listed = textOf(INDEX)
    .split(/^## /m)
    .flatMap(section => {
      const folder = section.slice(0, section.indexOf('\n')).toLowerCase().replaceAll(' ', '-')
      return findLinkedPages(section).filter(page => page.startsWith(`${MANUAL}${folder}/`))
    })
  const pages = PAGES.filter(page => page.startsWith(MANUAL) && page !== INDEX)
  assert.equal(listed.toSorted(), pages.toSorted())
})

test('the index leads from each search term to a page that uses it', () => {
  const lines = textOf(INDEX).split('\n')
  const isFound = (term: string): boolean =>
    lines
      .filter(line => mentions(line, term))
      .flatMap(findLinkedPages)
      .some(page => PAGES.includes(page) && mentions(textOf(page), term))
  assert.equal(
    SEARCH_TERMS.filter(term => !isFound(term)),
    [],
  )
})

test('every message that the troubleshooting page quotes is in the source', () => {
  const source = FILES.filter(file => !file.startsWith('test/'))
    .map(file => withoutComments(textOf(file)))
    .join('\n')
  // The first column has the messages. `…` stands for an interpolated value.
  const fragments = [...textOf(`${MANUAL}operations/troubleshooting.md`).matchAll(/^\|([^|]*)\|/gm)]
    .flatMap(([, cell = '']) => [...cell.matchAll(/`([^`]+)`/g)])
    .flatMap(([, message = '']) => message.split('…'))
  assert.ok(fragments.length > 20, `only ${fragments.length} fragments were found`)
  assert.equal(
    fragments.filter(fragment => !source.includes(fragment)),
    [],
  )
})

test.run()
