// The features table in raft/README.md names only code and tests that exist.
import { existsSync, readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MUTANTS } from '../../simulation/mutants.ts'

const ROOT = new URL('../../../', import.meta.url)
/** A feature without code or tests. */
const NONE = '—'

type Row = { readonly number: number; readonly code: string; readonly proof: string }

const read = (path: string): string => readFileSync(new URL(path, ROOT), 'utf8')
const exists = (path: string): boolean => existsSync(new URL(path, ROOT))

const parseRows = (readme: string): readonly Row[] =>
  [...readme.matchAll(/^\| (\d+) \| .* \| (.*) \| (.*) \|$/gm)].map(([, number, code, proof]) => ({
    number: Number(number),
    code: code as string,
    proof: proof as string,
  }))

/** A cell names a file, then identifiers that must be in it. */
const missingInCode = (cell: string): readonly string[] => {
  let file: string | null = null
  return [...cell.matchAll(/`([^`]+)`/g)].flatMap(([, name]) => {
    const word = name as string
    if (!word.endsWith('.ts')) return file !== null && read(file).includes(word) ? [] : [word]
    file = word.includes('/') ? word : `raft/${word}`
    if (exists(file)) return []
    file = null
    return [word]
  })
}

const missingInProof = (cell: string): readonly string[] => [
  ...[...cell.matchAll(/\*([a-z0-9/-]+)\*/g)]
    .map(([, name]) => `test/unit/raft/transcripts/${name}.txt`)
    .filter(path => !exists(path)),
  ...[...cell.matchAll(/`([a-z/.-]+\.test\.ts)` “([^”]+)”/g)]
    .filter(([, file, name]) => !hasTest(`test/${file}`, name as string))
    .map(([found]) => found),
  ...[...cell.matchAll(/mutant `([^`]+)`/g)]
    .map(([, name]) => name as string)
    .filter(name => !MUTANTS.some(mutant => mutant.name === name)),
]

/** Whether the file has a test whose name starts with `name`. */
const hasTest = (path: string, name: string): boolean =>
  exists(path) && ["('", '(`', '("'].some(opening => read(path).includes(`${opening}${name}`))

/** Everything in a cell that has none of the known forms. */
const strayIn = (cell: string): string =>
  cell
    .replaceAll(/`[a-z/.-]+\.test\.ts` “[^”]+”|\*[a-z0-9/-]+\*|mutant `[^`]+`/g, '')
    .replaceAll(/[,; ]/g, '')
    .replace(NONE, '')

const ROWS = parseRows(read('raft/README.md'))

test('the table has unique numbers in order', () => {
  assert.ok(ROWS.length >= 38)
  const numbers = ROWS.map(({ number }) => number)
  assert.equal(
    numbers,
    [...new Set(numbers)].sort((a, b) => a - b),
  )
})

test('every file and every name in the code column exists', () => {
  const missing = ROWS.flatMap(({ number, code }) => missingInCode(code).map(what => `${number}: ${what}`))
  assert.equal(missing, [])
})

test('every transcript, test and mutant in the proof column exists', () => {
  const missing = ROWS.flatMap(({ number, proof }) => missingInProof(proof).map(what => `${number}: ${what}`))
  assert.equal(missing, [])
})

test('each proof is a transcript, a named test or a mutant', () => {
  const stray = ROWS.filter(({ proof }) => strayIn(proof) !== '').map(row => `${row.number}: ${row.proof}`)
  assert.equal(stray, [])
})

test('each feature with code has a proof', () => {
  const unproved = ROWS.filter(({ code, proof }) => code !== NONE && proof === NONE).map(row => row.number)
  assert.equal(unproved, [])
})

test('missing names are detected', () => {
  assert.equal(missingInCode('`nowhere.ts` `nothing`'), ['nowhere.ts', 'nothing'])
  assert.equal(missingInCode('`core.ts` `mayCampaign` `mayDance`'), ['mayDance'])
  assert.equal(missingInProof('*no-such-talk*, mutant `no-such-bug`').length, 2)
  assert.equal(missingInProof('`unit/raft/rules.test.ts` “no such test”').length, 1)
  assert.is(strayIn('`rules`'), '`rules`')
})

test.run()
