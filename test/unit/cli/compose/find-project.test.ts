/** Which files `tutti apply` reads without `-f`. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  describeOmittedOverrides,
  findProject,
  findProjectName,
} from '../../../../cli/compose/find-project.ts'
import { refusalOf } from './projects.ts'

const root = mkdtempSync(join(tmpdir(), 'compose-'))
test.after(() => rmSync(root, { recursive: true }))
const SOURCES = { projectName: null, envFiles: [], environment: {} }

const folderWith = (...names: readonly string[]): string => {
  const folder = mkdtempSync(join(root, 'shop'))
  for (const name of names) writeFileSync(join(folder, name), `name: \${NAME:-shop}\nservices: {}`)
  return folder
}

const foundIn = (folder: string, environment = {}): readonly string[] =>
  [...findProject({ ...SOURCES, environment }, folder).files.keys()].map(path => relative(folder, path))

test('the first of four file names is used, with any override file, from the nearest parent directory', () => {
  const names = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
  for (const [at, name] of names.entries()) assert.equal(foundIn(folderWith(...names.slice(at))), [name])
  const below = join(folderWith('compose.yaml', 'docker-compose.override.yml'), 'a/b')
  mkdirSync(below, { recursive: true })
  assert.equal(foundIn(below), ['../../compose.yaml', '../../docker-compose.override.yml'])
})

test('COMPOSE_FILE, also from .env, names all files', () => {
  const folder = folderWith('compose.yaml', 'compose.override.yaml', 'a.yml', 'b.yml')
  assert.equal(foundIn(folder, { COMPOSE_FILE: 'b.yml,a.yml', COMPOSE_PATH_SEPARATOR: ',' }), [
    'b.yml',
    'a.yml',
  ])
  writeFileSync(join(folder, '.env'), 'COMPOSE_FILE=compose.yaml:a.yml')
  assert.equal(foundIn(folder), ['compose.yaml', 'a.yml'])
  assert.match(
    refusalOf(() => foundIn(folder, { COMPOSE_FILE: 'c.yml' })),
    'c.yml cannot be read',
  )
})

test('a note names an override file that -f omits', () => {
  const folder = folderWith('compose.yaml', 'compose.override.yaml', 'other.yaml')
  const notesFor = (...names: readonly string[]) =>
    describeOmittedOverrides(names.map(name => join(folder, name)))
  assert.match(notesFor('compose.yaml').join(), 'compose.override.yaml is ignored')
  assert.equal([notesFor('compose.yaml', 'compose.override.yaml'), notesFor('other.yaml')], [[], []])
})

test('the name of a project is found without reading its services', () => {
  const files = [join(folderWith('compose.yaml'), 'compose.yaml')]
  assert.is(findProjectName({ ...SOURCES, files }), 'shop')
  assert.is(findProjectName({ ...SOURCES, files, environment: { NAME: 'blog' } }), 'blog')
})

test.run()
