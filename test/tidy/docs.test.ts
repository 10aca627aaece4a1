/** The paths, scripts and links that the docs name exist. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PAGES, ROOT, textOf } from './sources.ts'

test('what the README and the room READMEs name exists', () => {
  const scripts = Object.keys(
    (JSON.parse(textOf('package.json')) as { scripts: Record<string, string> }).scripts,
  )
  const readmes = PAGES.filter(page => page.endsWith('README.md'))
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

test('links between pages lead somewhere', () => {
  const broken = PAGES.flatMap(page =>
    [...textOf(page).matchAll(/\]\((?!https?:|#)([^)#\s]+)[^)]*\)/g)]
      .map(([, path]) => path as string)
      .filter(path => !existsSync(join(ROOT, dirname(page), path)))
      .map(path => `${page}: ${path}`),
  )
  assert.equal(broken, [])
})

test.run()
