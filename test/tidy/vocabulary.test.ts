/** Source, tests and docs use the field's standard terms. These paraphrases are never right. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FILES, PAGES, textOf } from './sources.ts'

/** Each pattern with the term to write instead. A space also matches a line break inside a comment. */
const PARAPHRASES: readonly (readonly [pattern: string, term: string])[] = [
  ['ways? back', 'rollback'],
  ['(?:gives?|giving|gave|given|makes?|making|made) way', 'preempt or evict'],
  ['anew', 'again'],
  ['whoever', 'the client, the caller or the node'],
  ['(?:tells?|telling|told) of', 'report'],
  ['node programs?', 'daemon'],
  ['whole numbers?', 'integer'],
  ['mend(?:s|ed|ing)?', 'fix or heal'],
]

const RULES = [
  ...PARAPHRASES.map(
    ([pattern, term]) =>
      [new RegExp(`\\b${pattern.replaceAll(' ', '(?: |\\n *(?:\\*|//|#)? *)')}\\b`, 'gi'), term] as const,
  ),
  [/(?:\/\*\*?(?:\n *\*)?|\/\/) Of /g, 'a sentence that names its subject'] as const,
]

/** This test, and the rejection texts that released versions stored in the replicated state. */
const EXEMPT: readonly string[] = ['test/tidy/vocabulary.test.ts', 'scheduler/apply/legacy-messages.ts']

const findParaphrases = (text: string): string[] =>
  RULES.flatMap(([pattern, term]) =>
    [...text.matchAll(pattern)].map(
      ({ 0: phrase, index }) => `${text.slice(0, index).split('\n').length}: "${phrase}": write ${term}`,
    ),
  )

test('no source file, test or page paraphrases a standard term', () => {
  const found = [...FILES, ...PAGES]
    .filter(file => !EXEMPT.includes(file))
    .flatMap(file => findParaphrases(textOf(file)).map(problem => `${file}:${problem}`))
  assert.ok(found.length === 0, found.join('\n'))
})

test('the check finds planted paraphrases, also inflected or wrapped', () => {
  const planted = [
    '// The way back.',
    "throw new Error('must be a whole number')",
    '/**\n * Pods give\n * way.\n */',
    'The pod made way.',
    'Whoever asks',
    'It tells of it.',
    'starts anew',
    'the node program',
    'is mended',
    '/** Of one name. */',
    '/**\n * Of one name.\n */',
    '  // Of one name.',
  ]
  for (const text of planted) assert.is(findParaphrases(text).length, 1, text)
  assert.equal(findParaphrases('/** Offers a recommended gateway backend, and amends it. */'), [])
})

test.run()
