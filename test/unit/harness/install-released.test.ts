/** A released version can be installed from any clone, or the installation fails with the reason. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { installReleased } from '../../harness/prerequisites/released.ts'
import { must } from '../../harness/run-command.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

const test = suite<{ directory: string; cache: string | undefined }>('install released')

test.before(context => {
  // This clone is the origin, and may lack history too.
  installReleased('first')
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-shallow-'))
  context.cache = process.env.XDG_CACHE_HOME
  process.env.XDG_CACHE_HOME = context.directory
})
test.after(({ directory, cache }) => {
  if (cache === undefined) delete process.env.XDG_CACHE_HOME
  else process.env.XDG_CACHE_HOME = cache
  rmSync(directory, { recursive: true })
})

test('a shallow clone fetches the released version from its origin, or fails with the reason', ({
  directory,
}) => {
  const clone = join(directory, 'clone')
  must('git', ['clone', '-q', '--depth=1', '--no-checkout', pathToFileURL(ROOT).href, clone])
  must('git', ['-C', clone, 'checkout', '-q', 'HEAD', '--', 'package-lock.json'])
  const origin = must('git', ['-C', clone, 'remote', 'get-url', 'origin']).trim()
  must('git', ['-C', clone, 'remote', 'set-url', 'origin', join(directory, 'nowhere')])
  assert.throws(() => installReleased('first', clone), /a released version of Tutti is needed .*nowhere/s)
  must('git', ['-C', clone, 'remote', 'set-url', 'origin', origin])
  assert.ok(
    existsSync(join(installReleased('first', clone), 'cli', 'bin.mjs')),
    'the released CLI is installed',
  )
})

test.run()
