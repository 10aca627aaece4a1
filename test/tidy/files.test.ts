/** Rules for every source file: location, size, name, header comment, determinism, test tier. */
import { readdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { TOP_FOLDERS } from '../dependency-rule.ts'
import { TIER_PATHS, tierOf } from '../harness/runner/tiers.ts'
import { FILES, ROOT, textOf, withoutComments } from './sources.ts'

const TOP_LEVEL = [
  'package.json',
  'tsconfig.json',
  'README.md',
  'LICENSE',
  'package-lock.json',
  'biome.json',
  'knip.json',
  'node_modules',
  ...TOP_FOLDERS,
]
const LINES_MAX = 400
const FILES_PER_FOLDER_MAX = 25

/** These may not be named in a core nor in an actor: time and dice are injected. */
const AMBIENT =
  /\b(Date\.now|new Date\(\)|Math\.random|setTimeout|setInterval|setImmediate|queueMicrotask|performance\.now|process\.(env|hrtime|argv|exit)|fetch\(|console\.)/

test('the walk finds the project', () => {
  assert.ok(FILES.length > 50, `only ${FILES.length} files were found`)
  for (const room of TOP_FOLDERS)
    assert.ok(
      FILES.some(file => file.startsWith(`${room}/`)),
      `no source below ${room}/`,
    )
})

test('the top level is fixed', () => {
  // What `npm pack` leaves there is ignored by git.
  const strangers = readdirSync(ROOT).filter(name => !/^\.|\.tgz$/.test(name) && !TOP_LEVEL.includes(name))
  assert.equal(strangers, [])
})

test('cores and actors use no ambient time, dice or IO', () => {
  const offences = FILES.filter(
    file => /^(raft|gossip|scheduler)\//.test(file) || file.endsWith('.actor.ts'),
  ).flatMap(file => {
    const found = AMBIENT.exec(withoutComments(textOf(file)))
    return found === null ? [] : [`${file}: ${found[1]}`]
  })
  assert.equal(offences, [])
})

test(`no file is over ${LINES_MAX} lines, no folder over ${FILES_PER_FOLDER_MAX} files`, () => {
  const long = FILES.filter(file => textOf(file).split('\n').length > LINES_MAX + 1)
  assert.equal(long, [])
  const perFolder = Map.groupBy(FILES, file => dirname(file))
  assert.equal(
    [...perFolder].filter(([, files]) => files.length > FILES_PER_FOLDER_MAX).map(([folder]) => folder),
    [],
  )
})

test('paths are kebab-case and say what they hold', () => {
  const vague = /(^|\/)(util|utils|helper|helpers|common|types|lib|shared|misc|manager)(\/|\.ts$|$)/
  assert.equal(
    FILES.filter(file => vague.test(file)),
    [],
  )
  assert.equal(
    FILES.filter(
      file => !/^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9-]+)*\.(tsx?|mjs)$/.test(file.split('/').at(-1) as string),
    ),
    [],
  )
  assert.equal(
    FILES.filter(file => file.endsWith('/index.ts') && !/^(raft|gossip|scheduler)\/index\.ts$/.test(file)),
    [],
  )
})

test('every source file starts with a sentence about itself', () => {
  const silent = FILES.filter(
    file => !file.endsWith('.test.ts') && !/^(#!.*\n)?\s*(\/\*\*|\/\/)/.test(textOf(file)),
  )
  assert.equal(silent, [])
})

test('every test file runs its tests, and none is skipped or singled out', () => {
  const tests = FILES.filter(file => file.endsWith('.test.ts'))
  assert.equal(
    tests.filter(file => !/\.run\(\)\s*$/.test(textOf(file).trimEnd())),
    [],
  )
  assert.equal(
    tests.filter(file => /\b\w+\.(skip|only)\(\s*['"`]/.test(withoutComments(textOf(file)))),
    [],
  )
})

test('every test file belongs to exactly one tier', () => {
  const tests = FILES.filter(file => file.endsWith('.test.ts'))
  const paths = Object.values(TIER_PATHS).flat()
  const problems = [
    ...tests.filter(file => tierOf(file) === null).map(file => `${file} is in no tier`),
    ...paths.filter((path, at) => paths.indexOf(path) !== at).map(path => `${path} is listed twice`),
    ...paths.filter(path => !tests.some(file => file.startsWith(path))).map(path => `${path} has no test`),
  ]
  assert.equal(problems, [])
})

test('nothing unfinished is left in the code', () => {
  const marks = new RegExp(
    ['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X', '@ts-' + 'ignore', '@ts-expect-' + 'error'].join('|'),
  )
  assert.equal(
    FILES.filter(file => marks.test(textOf(file))),
    [],
  )
})

test.run()
