import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseEvent as newsOfSerf } from '../../bench/membership/serf.ts'
import { parseEvent as newsOfTutti } from '../../bench/membership/tutti.ts'

const test = suite('log parsing of the membership benchmark')

test('Serf logs yield join and failure events, and a failed probe yields none', () => {
  const lines = [
    '    2026/11/24 17:23:29 [INFO] serf: EventMemberJoin: a2 10.78.0.2',
    '    2026/11/24 17:23:36 [INFO] memberlist: Suspect a2 has failed, no acks received',
    '    2026/11/24 17:23:39 [INFO] serf: EventMemberFailed: a2 10.78.0.2',
    '    2026/11/24 17:23:40 [INFO] agent: Received event: member-failed',
  ]
  assert.equal(lines.map(newsOfSerf), [
    { type: 'view', about: 'a2', state: 'alive' },
    null,
    { type: 'view', about: 'a2', state: 'dead' },
    null,
  ])
})

test("Tutti logs yield the node's identity and the alive and dead events of gossip", () => {
  const lines = [
    '{"level":30,"time":0,"identity":"12D3KooWA","runtime":"process","msg":"node started"}',
    '{"level":30,"time":1,"actor":"swim","member":"12D3KooWB","before":null,"incarnation":0,"msg":"member-alive"}',
    '{"level":30,"time":2,"actor":"swim","member":"12D3KooWB","incarnation":1,"msg":"member-suspect"}',
    '{"level":40,"time":3,"actor":"swim","member":"12D3KooWB","incarnation":1,"msg":"member-dead"}',
    '{"level":40,"time":4,"actor":"swim","lateMs":153.9,"msg":"stalled"}',
    'error: --listen x is not an address',
  ]
  assert.equal(lines.map(newsOfTutti), [
    { type: 'self', id: '12D3KooWA' },
    { type: 'view', about: '12D3KooWB', state: 'alive' },
    null,
    { type: 'view', about: '12D3KooWB', state: 'dead' },
    null,
    null,
  ])
})

test.run()
