/** The lockfile is complete, versions are pinned, and the pages name the package's version. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { PAGES, ROOT, textOf } from './sources.ts'

test('the lockfile has every dependency, including the optional ones of other platforms', () => {
  const locked = (
    JSON.parse(textOf('package-lock.json')) as {
      packages: Record<string, Record<'dependencies' | 'optionalDependencies', Record<string, string>>>
    }
  ).packages
  /** Resolves a dependency as Node does: in the package's own `node_modules`, or in an ancestor's. */
  const isLocked = (path: string, name: string): boolean => {
    if (locked[join(path, 'node_modules', name)] !== undefined) return true
    return path !== '' && isLocked(path.slice(0, Math.max(0, path.lastIndexOf('/node_modules/'))), name)
  }
  const missing = Object.entries(locked).flatMap(([path, { dependencies, optionalDependencies }]) =>
    Object.keys({ ...dependencies, ...optionalDependencies })
      .filter(name => !isLocked(path, name))
      .map(name => `${path} needs ${name}`),
  )
  assert.equal(missing, [])
})

test('dependencies are pinned exactly, and the launcher is executable', () => {
  const manifest = JSON.parse(textOf('package.json')) as Record<string, Record<string, string>>
  const loose = ['dependencies', 'devDependencies', 'optionalDependencies'].flatMap(kind =>
    Object.entries(manifest[kind] ?? {})
      .filter(([, version]) => !/^\d/.test(version))
      .map(([name]) => name),
  )
  assert.equal(loose, [])
  assert.ok((statSync(join(ROOT, 'cli/bin.mjs')).mode & 0o111) !== 0, 'cli/bin.mjs is executable')
})

test("the lockfile, the changelog's first entry and the file names in the instructions have the package's version", () => {
  const { version } = JSON.parse(textOf('package.json')) as { version: string }
  const lock = JSON.parse(textOf('package-lock.json'))
  assert.equal([lock.version, lock.packages[''].version], [version, version])
  assert.is(/^## (.*)/m.exec(textOf('cli/docs/reference/changelog.md'))?.[1], version)
  const outdated = PAGES.filter(page => page === 'README.md' || page.includes('/getting-started/')).flatMap(
    page =>
      [...textOf(page).matchAll(/\btutti[-_](\d+\.\d+\.\d+)/g)]
        .filter(([, named]) => named !== version)
        .map(([file]) => `${page}: ${file}`),
  )
  assert.equal(outdated, [])
})

test.run()
