/** Imports follow the dependency rule and the layers, and form no cycle. */
import { readFileSync } from 'node:fs'
import { builtinModules } from 'node:module'
import { dirname, join, normalize } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { RULES, type Rule } from '../dependency-rule.ts'
import { findLayerViolations, LAYERS } from '../layers.ts'
import { FILES, ROOT, textOf, withoutComments } from './sources.ts'

const importsOf = (file: string): string[] =>
  [
    ...withoutComments(textOf(file)).matchAll(
      /(?:^|[\s;])(?:import|export)\s[^'"`;]*?from\s*['"]([^'"]+)['"]|(?:^|[\s;])import\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]\s*\)|new URL\(\s*['"](\.[^'"]+\.ts)['"]/gm,
    ),
  ].map(match => (match[1] ?? match[2] ?? match[3] ?? match[4]) as string)

const filesImportedBy = (file: string): string[] =>
  importsOf(file)
    .filter(specifier => specifier.startsWith('.'))
    .map(specifier => normalize(join(dirname(file), specifier)))

const IMPORTS = new Map(FILES.map(file => [file, filesImportedBy(file)]))

const ruleFor = (file: string): Rule | undefined =>
  RULES.filter(rule => file.startsWith(rule.from)).sort((a, b) => b.from.length - a.from.length)[0]

/** Describes how an import violates the rule. Returns null if the import is allowed. */
const findViolation = (file: string, specifier: string, rule: Rule): string | null => {
  const describe = (what: string) => `${file} imports ${specifier}: ${what} (${rule.why})`
  if (specifier.startsWith('.')) {
    const target = normalize(join(dirname(file), specifier))
    const home = rule.from.endsWith('/') ? rule.from : `${dirname(rule.from)}/`
    if (target.startsWith('test/') && !file.startsWith('test/')) return describe('nothing imports test/')
    if (target.startsWith(home))
      return isOtherDialect(file, target) ? describe('a dialect may not import another dialect') : null
    return rule.may.some(prefix => target.startsWith(prefix))
      ? null
      : describe('not allowed by the dependency rule')
  }
  const bare = specifier.replace(/^node:/, '')
  if (specifier.startsWith('node:') || builtinModules.includes(bare)) {
    if (!specifier.startsWith('node:')) return describe('write the node: prefix')
    if (rule.node === 'all' || rule.node.includes(bare)) return null
    return describe(`only node:${rule.node.join(' and node:')} here`)
  }
  const isAllowed = rule.npm.some(
    name =>
      name === '*' || specifier === name || specifier.startsWith(name.endsWith('/') ? name : `${name}/`),
  )
  return isAllowed ? null : describe('this package is not allowed in this folder')
}

const isOtherDialect = (file: string, target: string): boolean => {
  const dialectOf = (path: string) => /^node\/dialects\/([^/]+)\//.exec(path)?.[1]
  const [own, other] = [dialectOf(file), dialectOf(target)]
  return own !== undefined && other !== undefined && own !== other
}

test('every import follows the dependency rule', () => {
  const violations = FILES.flatMap(file => {
    const rule = ruleFor(file)
    if (rule === undefined) return [`${file}: no rule covers this file`]
    return importsOf(file)
      .map(specifier => findViolation(file, specifier, rule))
      .filter(found => found !== null)
  })
  assert.equal(violations, [])
})

test('the dependency check catches planted violations', () => {
  const core = ruleFor('raft/raft.ts') as Rule
  assert.match(findViolation('raft/raft.ts', 'node:fs', core) ?? '', /only node:assert/)
  assert.match(findViolation('raft/raft.ts', '../gossip/index.ts', core) ?? '', /not allowed/)
  assert.match(findViolation('raft/raft.ts', '../node/clock.ts', core) ?? '', /not allowed/)
  assert.match(
    findViolation(
      'node/agent/pod/pod.actor.ts',
      'dockerode',
      ruleFor('node/agent/pod/pod.actor.ts') as Rule,
    ) ?? '',
    /not allowed in this folder/,
  )
  assert.match(
    findViolation(
      'node/agent/agent.actor.ts',
      '../../scheduler/apply.ts',
      ruleFor('node/agent/agent.actor.ts') as Rule,
    ) ?? '',
    /not allowed/,
  )
  assert.match(
    findViolation('cli/main.ts', '../node/main.ts', ruleFor('cli/main.ts') as Rule) ?? '',
    /not allowed/,
  )
  assert.is(findViolation('raft/raft.ts', './log.ts', core), null)
})

test('dynamic imports of CommonJS packages use only the default export', () => {
  // Once bundled, such packages have no named exports.
  const formatOf = (specifier: string): string => {
    const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/')
    return JSON.parse(readFileSync(join(ROOT, 'node_modules', name, 'package.json'), 'utf8')).type
  }
  const late = FILES.filter(file => file.endsWith('.ts') && !file.startsWith('test/')).flatMap(file =>
    [...textOf(file).matchAll(/^.*(?<!typeof )\bimport\('([^.'][^']*)'\).*$/gm)]
      .filter(([line, specifier = '']) => !specifier.startsWith('node:') && !line.includes('{ default: '))
      .filter(([, specifier = '']) => formatOf(specifier) !== 'module')
      .map(([line]) => `${file}: ${line.trim()}`),
  )
  assert.equal(late, [])
})

test('there are no import cycles', () => {
  const done = new Set<string>()
  const cycles: string[] = []
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file)) return void cycles.push([...path.slice(path.indexOf(file)), file].join(' → '))
    if (done.has(file)) return
    for (const next of IMPORTS.get(file) ?? []) visit(next, [...path, file])
    done.add(file)
  }
  for (const file of FILES) visit(file, [])
  assert.equal(cycles, [])
})

test('every file is in a layer, and imports from no higher one', () => {
  const violations = Object.entries(LAYERS).flatMap(([root, layers]) =>
    findLayerViolations(root, layers, IMPORTS),
  )
  assert.equal(violations, [])
})

test('the layer check catches planted violations', () => {
  const imports = new Map([
    ['app/low/deep/a.ts', ['app/low/b.ts', 'app/high/c.ts', 'app/loose.ts', 'other/high/c.ts']],
    ['app/loose.ts', ['app/low/b.ts', 'app/main.ts']],
    ['app/high/c.ts', ['app/low/b.ts', 'app/loose.ts']],
    ['app/unlisted/d.ts', []],
    ['app/main.ts', ['app/high/c.ts']],
  ])
  assert.equal(findLayerViolations('app/', ['low/', '*', 'removed/', 'high/', 'main.ts'], imports), [
    'app/unlisted/ is in no layer',
    'app/removed/ has no source file',
    'app/low/deep/a.ts imports app/high/c.ts from a higher layer',
    'app/low/deep/a.ts imports app/loose.ts from a higher layer',
    'app/loose.ts imports app/main.ts from a higher layer',
  ])
  assert.equal(findLayerViolations('app/low/', [], imports), ['app/low/deep/ is in no layer'])
  assert.equal(findLayerViolations('app/high/', [], imports), ['app/high/* is in no layer'])
})

test.run()
