/** The folder table of each README lists every direct sub-folder with its job, and no folder that does not exist. */
import { readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { TOP_FOLDERS } from '../dependency-rule.ts'
import { ROOT, textOf } from './sources.ts'

/** Folders whose sub-folders are also listed in the README of their top-level folder. */
const NESTED = ['node/api/', 'node/dialects/']

/** All folders that contain a file at any depth. Git leaves empty folders behind, and those need no row. */
const findFolders = (root: string): readonly string[] =>
  readdirSync(join(ROOT, root), { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .flatMap(entry => {
      const names = relative(ROOT, entry.parentPath).split('/')
      return names.map((_, depth) => `${names.slice(0, depth + 1).join('/')}/`)
    })

/** Reads the tables whose first column is `folder` or `file`. It names folders as `name/` or `root/name/`; the second column has the job. */
const parseJobs = (root: string, readme: string): ReadonlyMap<string, string> => {
  const jobs = new Map<string, string>()
  for (const [table] of readme.matchAll(/^\| (?:folder|file) \|.*(?:\n\|.*)*/gm))
    for (const row of table.split('\n')) {
      const [, names = '', job = ''] = row.split('|')
      for (const [, name = ''] of names.matchAll(/`([^`]+\/)`/g))
        jobs.set(name.startsWith(root) ? name : root + name, job.trim())
    }
  return jobs
}

const findMismatches = (root: string, readme: string, folders: ReadonlySet<string>): readonly string[] => {
  const jobs = parseJobs(root, readme)
  const needsRow = (folder: string): boolean => [root, ...NESTED].includes(folder.replace(/[^/]+\/$/, ''))
  return [
    ...[...folders]
      .filter(folder => needsRow(folder) && !jobs.has(folder))
      .map(folder => `${folder} has no row`),
    ...[...jobs].filter(([, job]) => job === '').map(([folder]) => `${folder} has no job`),
    ...[...jobs.keys()].filter(folder => !folders.has(folder)).map(folder => `${folder} does not exist`),
  ]
}

for (const root of TOP_FOLDERS.map(name => `${name}/`))
  test(`the folder table of ${root}README.md matches the tree`, () => {
    assert.equal(findMismatches(root, textOf(`${root}README.md`), new Set(findFolders(root))), [])
  })

test('the check catches a missing row, a missing job and a stale row', () => {
  const readme = [
    '| folder | job |',
    '|---|---|',
    '| `node/api/`, `relative/`, `main.ts` | a job that mentions `unlisted/` |',
    '| `node/blank/` | |',
    '| `node/removed/` | a job |',
    '',
    '| what | where |',
    '|---|---|',
    '| `unlisted/` | a row of another table |',
  ].join('\n')
  const folders = ['', 'api/', 'api/http/', 'relative/', 'relative/deep/', 'blank/', 'unlisted/']
  assert.equal(findMismatches('node/', readme, new Set(folders.map(folder => `node/${folder}`))), [
    'node/api/http/ has no row',
    'node/unlisted/ has no row',
    'node/blank/ has no job',
    'node/removed/ does not exist',
  ])
})

test.run()
