import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ownName } from '../../../cli/own-name.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'

const CLONE = dirname(dirname(LAUNCHER))

test('hints name the command as the user can run it: tutti, npx tutti or a path', () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-name-'))
  const bin = join(directory, 'node_modules', '.bin')
  try {
    mkdirSync(bin, { recursive: true })
    symlinkSync(LAUNCHER, join(directory, 'tutti'))
    assert.is(ownName(`/bin:${directory}`, CLONE), 'tutti', 'on the PATH')
    assert.is(ownName('/bin', CLONE), './cli/bin.mjs', 'in a clone')
    assert.is(ownName('/bin', directory), LAUNCHER, 'elsewhere')
    symlinkSync(LAUNCHER, join(bin, 'tutti'))
    assert.is(ownName(`${bin}:/bin`, directory), 'npx tutti', 'in a project')
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test.run()
