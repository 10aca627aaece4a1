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

/** Globals that cores and actors must not use, because the clock and the RNG are injected. */
const AMBIENT =
  /\b(Date\.now|new Date\(\)|Math\.random|setTimeout|setInterval|setImmediate|queueMicrotask|performance\.now|process\.(env|hrtime|argv|exit)|fetch\(|console\.)/

test('the file scan finds sources in every top-level folder', () => {
  assert.ok(FILES.length > 50, `only ${FILES.length} files were found`)
  for (const folder of TOP_FOLDERS)
    assert.ok(
      FILES.some(file => file.startsWith(`${folder}/`)),
      `no source below ${folder}/`,
    )
})

test('the repository root contains only the listed entries', () => {
  // What `npm pack` leaves there is ignored by git.
  const unexpected = readdirSync(ROOT).filter(name => !/^\.|\.tgz$/.test(name) && !TOP_LEVEL.includes(name))
  assert.equal(unexpected, [])
})

test('cores and actors use no global clock, randomness or IO', () => {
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

test('file names are kebab-case, and no path has a vague name', () => {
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

test('every source file starts with a comment', () => {
  const uncommented = FILES.filter(
    file => !file.endsWith('.test.ts') && !/^(#!.*\n)?\s*(\/\*\*|\/\/)/.test(textOf(file)),
  )
  assert.equal(uncommented, [])
})

test('every test file runs its tests, and none uses skip or only', () => {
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

test('no file contains a to-do marker or a suppressed type error', () => {
  const marks = new RegExp(
    ['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X', '@ts-' + 'ignore', '@ts-expect-' + 'error'].join('|'),
  )
  assert.equal(
    FILES.filter(file => marks.test(textOf(file))),
    [],
  )
})

test.run()
