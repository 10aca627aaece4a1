import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditEvent } from '../../../../node/api/audit-writer.ts'
import { createForwardAudit } from '../../../../node/api/operations/port-forward-audit.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

test('port-forward connections are audited once in ten minutes per caller, port and outcome', () => {
  const clock = virtualClock(0)
  const recorded: AuditEvent[] = []
  const note = createForwardAudit({ clock, note: event => void recorded.push(event) })
  const event = (changes: Partial<AuditEvent> = {}): AuditEvent => ({
    trail: 'done',
    who: 'token/anne',
    from: null,
    action: 'port-forward',
    target: 'pod/web.1',
    detail: 'port 80',
    outcome: 'ok',
    ...changes,
  })
  for (let connection = 0; connection < 50; connection++) note(event())
  for (const changes of [{ who: 'token/ben' }, { detail: 'port 81' }, { outcome: 'E_NOT_FOUND' }])
    for (let connection = 0; connection < 2; connection++) note(event(changes))
  assert.is(recorded.length, 4)
  clock.advance(9 * 60_000)
  note(event())
  assert.is(recorded.length, 4)
  clock.advance(2 * 60_000)
  note(event())
  assert.is(recorded.length, 5)
})

test.run()
