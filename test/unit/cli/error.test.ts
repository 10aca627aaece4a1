import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { errorCodes, meaningOf } from '../../../cli/output/codes.ts'
import { errorText, exitCodeOf } from '../../../cli/output/error.ts'
import { makeStyle } from '../../../cli/output/style.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'

const style = makeStyle({ hasColour: false, isAscii: false })

test('an error prints its message, reason, hint and code', () => {
  const failure = new Failure('E_JOIN_TOKEN_EXPIRED', {
    message: 'ash refused the join: token expired 14 min ago',
    why: 'token id b7k was created with a ttl of 1h',
    try: 'tutti token create',
  })
  assert.is(
    errorText(failure, style),
    `error: ash refused the join: token expired 14 min ago
   why: token id b7k was created with a ttl of 1h
   try: tutti token create
  code: E_JOIN_TOKEN_EXPIRED   (tutti explain E_JOIN_TOKEN_EXPIRED)
`,
  )
})

test('an error without a hint gets the default hint of its code', () => {
  assert.match(errorText(new Failure('E_NO_QUORUM', 'no quorum'), style), /try: start the missing nodes/)
})

test('an error message has control characters escaped and further lines indented', () => {
  const text = errorText(new Failure('E_INTERNAL', 'a\u001b[2J\nb'), style)
  assert.match(text, /^error: a\\x1b\[2J\n {8}b\n/)
})

test('the explanation of every error code is a sentence', () => {
  for (const code of errorCodes()) assert.match(meaningOf(code).means, /^[A-Z].*\.$/, code)
})

test('E_NO_QUORUM explains the majority, and E_DISK_FULL suggests no restart', () => {
  const quorum = meaningOf('E_NO_QUORUM').means
  assert.match(quorum, 'more than half of the voters')
  const full = meaningOf('E_DISK_FULL')
  assert.match(full.try ?? '', 'resumes automatically')
  assert.not.match(full.try ?? '', 'start')
})

test('error codes map to the documented exit codes', () => {
  const exits = {
    E_USAGE: 2,
    E_NOT_FOUND: 3,
    E_CONFLICT: 4,
    E_AUTH: 5,
    E_NO_QUORUM: 6,
    E_PLACEMENT: 7,
    E_DEPLOY_FAILED: 8,
    E_TIMEOUT: 124,
    E_INTERNAL: 1,
  } as const
  for (const [code, exit] of Object.entries(exits))
    assert.is(exitCodeOf(new Failure(code as keyof typeof exits, '')), exit)
})

test('hints name the command as the user must type it', () => {
  const failure = new Failure('E_USAGE', {
    message: 'no',
    try: 'tutti ps    or: tutti start --data /var/lib/tutti',
  })
  const text = errorText(failure, style, './cli/bin.mjs')
  assert.match(text, /try: \.\/cli\/bin\.mjs ps {4}or: \.\/cli\/bin\.mjs start --data \/var\/lib\/tutti\n/)
  assert.match(text, /\(\.\/cli\/bin\.mjs explain E_USAGE\)/)
})

test.run()
