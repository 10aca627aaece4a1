import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { makeStyle, wantsColour } from '../../../cli/output/style.ts'

const defaults = {
  flag: true,
  isTTY: true,
  forceColor: undefined,
  noColor: undefined,
  term: 'xterm',
  ci: undefined,
}

test('a terminal is coloured, a pipe is not', () => {
  assert.is(wantsColour(defaults), true)
  assert.is(wantsColour({ ...defaults, isTTY: false }), false)
})

test('NO_COLOR, TERM=dumb and CI mean no colour', () => {
  assert.is(wantsColour({ ...defaults, noColor: '1' }), false)
  assert.is(wantsColour({ ...defaults, noColor: '' }), true)
  assert.is(wantsColour({ ...defaults, term: 'dumb' }), false)
  assert.is(wantsColour({ ...defaults, ci: 'true' }), false)
})

test('FORCE_COLOR enables colour in a pipe, and FORCE_COLOR=0 disables it on a terminal', () => {
  assert.is(wantsColour({ ...defaults, isTTY: false, forceColor: '1', noColor: '1' }), true)
  assert.is(wantsColour({ ...defaults, forceColor: '0' }), false)
})

test('--no-color overrides everything', () => {
  assert.is(wantsColour({ ...defaults, flag: false, forceColor: '1' }), false)
})

test('the four kinds of state have glyphs of their own', () => {
  const { state } = makeStyle({ hasColour: false, isAscii: false })
  assert.equal(['running', 'starting', 'pending', 'failed', 'never heard of'].map(state), [
    '● running',
    '◐ starting',
    '○ pending',
    '✗ failed',
    '○ never heard of',
  ])
})

test.run()
