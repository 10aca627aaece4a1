/** A command that an older member does not support is rejected, and the error names that member. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { requireUpgrade } from '../../../../node/api/gateway/require-upgrade.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { PROTOCOL, type State } from '../../../../scheduler/index.ts'

type Member = { readonly name: string; readonly protocol: number; readonly state?: 'alive' | 'dead' | 'left' }

const refusalIn = (
  members: readonly Member[],
  command: Parameters<typeof requireUpgrade>[1] = { type: 'group/Apply' },
): Failure | null => {
  const nodes = new Map(members.map(member => [member.name, { state: 'alive', ...member }]))
  try {
    requireUpgrade({ nodes } as unknown as State, command)
    return null
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return thrown as Failure
  }
}

test('a new command is allowed once all members support it, ignoring those that left', () => {
  assert.is(
    refusalIn([
      { name: 'ash', protocol: PROTOCOL },
      { name: 'birch', protocol: 3, state: 'left' },
    ]),
    null,
  )
})

test('the error names the outdated members, including dead ones', () => {
  const birch = { name: 'birch', protocol: 3 }
  const one = refusalIn([{ name: 'ash', protocol: PROTOCOL }, birch])
  assert.is(one?.code, 'E_VERSION')
  assert.is(one?.message, 'node birch does not understand transactions yet')
  assert.is(one?.hint, 'upgrade or remove it: tutti nodes -o wide')
  const both = refusalIn([birch, { name: 'cedar', protocol: 3, state: 'dead' }])
  assert.is(both?.message, 'nodes birch, cedar do not understand transactions yet')
})

test('cron syntax that an older member cannot parse is rejected until it is upgraded', () => {
  const applied = (cron: string) =>
    refusalIn([{ name: 'birch', protocol: 3 }], {
      type: 'workload/Apply',
      spec: { schedule: { cron } },
    })?.message
  for (const cron of ['10 0 3 * * *', '0 3 * * *; 0 4 * * *', '0 3 L-2 * *'])
    assert.match(applied(cron) ?? '', /birch does not understand such times in a schedule yet/)
  for (const cron of ['0 3 * * *', ' 0  3 * * * ', '0 3 L * *', '@daily']) assert.is(applied(cron), undefined)
})

test('a command requires only the protocol version that introduced it, also inside a group', () => {
  const members = [{ name: 'birch', protocol: 4 }]
  const spec = { pod: { containers: [{ security: { runAsNonRoot: true } }] } }
  const applied = { type: 'workload/Apply', spec } as const
  assert.is(refusalIn(members), null)
  for (const command of [applied, { type: 'group/Apply', commands: [applied] } as const]) {
    assert.is(refusalIn(members, command)?.message, 'node birch does not understand runAsNonRoot yet')
    assert.is(refusalIn([{ name: 'birch', protocol: 5 }], command), null)
  }
})

test('a node that does not know the members yet rejects new commands', () => {
  assert.match(refusalIn([])?.message ?? '', /does not know yet/)
})

test.run()
