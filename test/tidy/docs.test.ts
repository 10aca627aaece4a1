/** The paths, scripts and links that the docs name exist. */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOMS } from '../dependency-rule.ts'
import { ROOT, textOf } from './sources.ts'

test('what the README and the room READMEs name exists', () => {
  const scripts = Object.keys(
    (JSON.parse(textOf('package.json')) as { scripts: Record<string, string> }).scripts,
  )
  const readmes = ['README.md', ...ROOMS.flatMap(room => readmesBelow(room))]
  const missing = readmes.flatMap(readme => {
    const text = textOf(readme)
    const named = [...text.matchAll(/npm run ([a-z:-]+)/g)].map(match => match[1] as string)
    const paths = [...text.matchAll(/`((?:\.\/)?(?:raft|gossip|scheduler|node|cli|test)\/[\w./-]*)`/g)].map(
      match => match[1] as string,
    )
    return [
      ...named.filter(name => !scripts.includes(name)).map(name => `${readme}: npm run ${name}`),
      ...paths.filter(path => !existsSync(join(ROOT, path))).map(path => `${readme}: ${path}`),
    ]
  })
  assert.equal(missing, [])
})

const readmesBelow = (folder: string): string[] =>
  pagesBelow(folder).filter(name => name.endsWith('README.md'))

const pagesBelow = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter(name => name.endsWith('.md'))
    .map(name => join(folder, name))

test('links between pages lead somewhere', () => {
  const pages = ['README.md', ...ROOMS.flatMap(pagesBelow)]
  const broken = pages.flatMap(page =>
    [...textOf(page).matchAll(/\]\((?!https?:|#)([^)#\s]+)[^)]*\)/g)]
      .map(([, path]) => path as string)
      .filter(path => !existsSync(join(ROOT, dirname(page), path)))
      .map(path => `${page}: ${path}`),
  )
  assert.equal(broken, [])
})

test.run()
