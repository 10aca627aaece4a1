/** No unit crashes the translation, takes long, or becomes much larger than the limits allow. */
import { execFileSync } from 'node:child_process'
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { rowsOf } from '../../../../node/api/manifests/paths.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { parseUnit, translateUnits } from '../../../../node/dialects/fleet/units/files.ts'
import { toDocument } from '../../../../node/dialects/fleet/units/syntax/document.ts'
import { parseUnitName } from '../../../../node/dialects/fleet/units/syntax/names.ts'
import { UNITS } from '../../../../node/dialects/fleet/units/translation.ts'
import type { WorkloadSpec } from '../../../../scheduler/index.ts'

const CPU_MS_MAX = 1_000
const SPEC_LENGTH_MAX = 2_000_000
const NAME = `${'long-'.repeat(30)}@a-b`

/** Returns null if the unit is rejected. Fails on any other exception, and on too much CPU time or output. */
const translate = (service: string, trigger?: readonly [type: string, text: string]): WorkloadSpec | null => {
  const before = process.cpuUsage()
  try {
    const triggers = trigger ? [parseUnit(parseUnitName(`${NAME}.${trigger[0]}`), trigger[1])] : []
    const { spec } = translateUnits(parseUnit(parseUnitName(`${NAME}.service`), service), triggers)
    assert.ok(JSON.stringify([spec, UNITS.write(spec)]).length < SPEC_LENGTH_MAX, 'the size of the spec')
    return spec
  } catch (thrown) {
    if (thrown instanceof Failure) return null
    throw thrown
  } finally {
    const { user, system } = process.cpuUsage(before)
    assert.ok(user + system < CPU_MS_MAX * 1_000, `${Math.round((user + system) / 1_000)} ms of CPU time`)
  }
}

const token = fc.constantFrom(
  ...`$A \${A} $B $$ $MAINPID \${1} %n %I %H %b %% % ' " \\ \\x41 \\; ; - @ : | ! * = / .. # ( ) \` 1 0s yes A=x -e -p -v /bin/a append:/a __proto__ ä`.split(
    ' ',
  ),
  ...[' ', ' ', '\t', '\\\n', '\\n', '/usr/bin/docker run '],
)
const short = fc.array(token, { maxLength: 6 }).map(tokens => tokens.join(''))
const long = fc
  .tuple(short, short, fc.constantFrom(50, 2_000, 20_000), short)
  .map(([head, body, count, tail]) => head + body.repeat(count) + tail)

const IMPLEMENTED = [...rowsOf(UNITS.fields)].filter(
  ([, field]) => typeof field === 'string' || Array.isArray(field),
)
const namesBelow = (prefix: string) =>
  fc.constantFrom(
    'constructor',
    ...IMPLEMENTED.flatMap(([path]) => (path.startsWith(prefix) ? [path.slice(prefix.length)] : [])),
  )
const lines = (section: string, prefix: string, value: fc.Arbitrary<string>, maxLength: number) =>
  fc
    .array(fc.tuple(namesBelow(prefix), value), { maxLength })
    .map(pairs => `[${section}]\n${pairs.map(pair => pair.join('=')).join('\n')}\n`)

test('generated units are translated or rejected within the limits', () => {
  const value = fc.oneof(short, long)
  const other = fc.oneof(
    lines('Service', 'sections.Service.', value, 2),
    lines('Unit', 'sections.Unit.', value, 2),
    lines('X-Fleet', 'sections.X-Fleet.', value, 2),
  )
  const trigger = fc.oneof(
    fc.constant(undefined),
    lines('Timer', 'timer.', value, 2).map(text => ['timer', `${text}OnCalendar=daily`] as const),
    lines('Socket', 'socket.', value, 2).map(text => ['socket', `${text}ListenStream=80`] as const),
  )
  fc.assert(
    fc.property(
      fc.constantFrom('/bin/a', '/usr/bin/docker run'),
      value,
      other,
      trigger,
      (program, words, rest, by) => {
        translate(
          `[Service]\nEnvironment="A=${"a '".repeat(100)}"\nExecStart=${program} ${words}\n${rest}`,
          by,
        )
      },
    ),
    { numRuns: 200 },
  )
})

test('the script of a generated unit is valid shell', () => {
  const scripts: string[] = []
  const path = short.map(text => `/${text}`)
  const command = short.map(text => `/bin/a ${text}`)
  fc.assert(
    fc.property(path, command, short, fc.boolean(), (file, words, user, isOneshot) => {
      const paths = `EnvironmentFile=${file}\nWorkingDirectory=${file}\nStandardOutput=file:${file}\nRuntimeDirectory=a${file}`
      const commands = ['Start', 'StartPost', 'Stop', 'StopPost']
        .map(name => `Exec${name}=${words}`)
        .join('\n')
      const text = `[Unit]\nAssertPathExistsGlob=${file}\n[Service]\nType=${isOneshot ? 'oneshot' : 'simple'}\nUser=${user}\n${paths}\n${commands}`
      scripts.push(...(translate(text)?.pod.containers[0]?.command.filter(word => word.includes('\n')) ?? []))
    }),
    { numRuns: 60 },
  )
  assert.ok(scripts.length > 10, `${scripts.length} scripts`)
  for (const input of scripts) execFileSync('/bin/sh', ['-n'], { input })
})

const START = '[Service]\nExecStart=/bin/a'
const TOO_LARGE = {
  'a long variable that is expanded many times': `[Service]\nEnvironment=A=${'a'.repeat(30_000)}\nExecStart=/bin/echo ${`\${A}`.repeat(10_000)}`,
  'a variable that splits into many arguments': `[Service]\nEnvironment="A=${'a '.repeat(5_000)}"\nExecStart=/bin/echo $A`,
  'docker run -e NAME, many times': `[Service]\nEnvironment=A=${'a'.repeat(100_000)}\nExecStart=/bin/docker run ${'-eA '.repeat(100)} a`,
  'many specifiers': `${START} ${'%n'.repeat(100_000)}`,
  'many lines': `${START}\n${'Nice=1\n'.repeat(1_001)}`,
  'many variables': `${START}\nEnvironment=${Array.from({ length: 257 }, (_, at) => `A${at}=1`).join(' ')}`,
  'a long list': `${START}\n[Unit]\nAfter=${'a.service '.repeat(101)}`,
  'many continued lines': `${START} ${'a \\\n'.repeat(60_000)}`,
  'many quotes': `${START} "${"'".repeat(100_000)}" $MAINPID`,
}

for (const [what, text] of Object.entries(TOO_LARGE))
  test(`a unit with ${what} is rejected quickly`, () => assert.is(translate(text), null))

test('a section named __proto__ causes no prototype pollution', () => {
  toDocument('a.service', 'loaded', [{ section: '__proto__', name: 'polluted', value: 'yes' }])
  assert.not.ok('polluted' in {}, 'Object.prototype is unchanged')
})

test.run()
