import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditEvent } from '../../../../node/api/audit-writer.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../../node/api/operations/sessions.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import type { Caller } from '../../../../node/peers/caller.ts'
import type { SessionRequest } from '../../../../node/runtime/session.ts'
import type { PodId } from '../../../../scheduler/index.ts'
import { apiWorld, spec } from '../../../harness/api/world.ts'

const ANNE: Caller = {
  role: 'operator',
  name: 'token/anne',
  from: '10.0.0.9',
  via: null,
  namespace: null,
  grants: ['exec'],
}

const test = suite('sessions for callers')

const oneWorkload = () => {
  const world = apiWorld(['ash'])
  world.apply(spec('web'))
  world.settle()
  const notes: AuditEvent[] = []
  const deps = world.deps('ash', { note: event => void notes.push(event) })
  const [pod] = [...world.log.state.pods.keys()]
  const exec = (pod: PodId, command: readonly string[]): SessionRequest => ({
    pod,
    container: 'main',
    type: 'exec',
    command,
    env: {},
    tty: false,
  })
  const open = (caller: Caller, request: SessionRequest, changes: Partial<typeof deps> = {}) =>
    openSessionFor(
      { ...deps, gateway: { state: () => world.log.state }, ...changes },
      { caller, signal: new AbortController().signal },
      request,
    )
  return { pod: pod as PodId, notes, exec, open }
}

test('the audit trail names the caller, the pod and the command', async () => {
  const { pod, notes, exec, open } = oneWorkload()
  const session = await open(ANNE, exec(pod, ['sh', '-c', 'echo "hi" | wc']))
  session.close()
  assert.equal(notes, [
    {
      trail: 'done',
      who: 'token/anne',
      from: '10.0.0.9',
      action: 'exec',
      target: 'pod/web.1',
      detail: 'in main: sh -c "echo \\"hi\\" | wc"',
      outcome: 'ok',
    },
  ])
})

test('the exec permission does not allow copying, even if the route allowed the request', async () => {
  const { pod, notes, open } = oneWorkload()
  await open(ANNE, { type: 'archive', pod, container: null, path: '/etc' }).then(
    () => assert.unreachable('it opened'),
    (thrown: Failure) => assert.is(thrown.code, 'E_FORBIDDEN'),
  )
  assert.equal(notes, [])
})

test('a privileged exec also requires the permission host-mounts', async () => {
  const { pod, exec, open } = oneWorkload()
  const request = { ...exec(pod, ['ls']), privileged: true } as SessionRequest
  await open(ANNE, request).then(
    () => assert.unreachable('it opened'),
    (thrown: Failure) => assert.is(thrown.code, 'E_FORBIDDEN'),
  )
  const session = await open({ ...ANNE, grants: ['exec', 'host-mounts'] }, request)
  session.close()
})

test('a session that fails to open is audited with its error code', async () => {
  const { pod, notes, exec, open } = oneWorkload()
  const openSession = async () => {
    throw new Failure('E_UNREACHABLE', 'node ash does not answer')
  }
  await open(ANNE, exec(pod, ['ls']), { openSession }).then(
    () => assert.unreachable('it opened'),
    (thrown: Failure) => assert.is(thrown.code, 'E_UNREACHABLE'),
  )
  assert.equal(
    notes.map(({ outcome }) => outcome),
    ['E_UNREACHABLE'],
  )
})

test('a pod of another namespace gives the same error as a nonexistent pod', async () => {
  const { pod, notes, exec, open } = oneWorkload()
  const messageOf = (caller: Caller, id: PodId) =>
    open(caller, exec(id, ['ls'])).then(
      () => 'opened',
      (thrown: Failure) => thrown.message.replace(id, 'ID'),
    )
  const bound = { ...ANNE, namespace: 'shop' }
  assert.is(await messageOf(bound, pod), await messageOf(ANNE, 'never' as PodId))
  assert.equal(notes, [], 'nothing was opened')
})

test('all sessions require the operator role, and exec and copy each require a permission', () => {
  assert.equal(
    Object.entries(SESSION_ACCESS).map(([type, { role, grant, scope }]) => [type, role, grant, scope]),
    [
      ['exec', 'operator', 'exec', 'namespace'],
      ['debug', 'operator', 'exec', 'namespace'],
      ['attach', 'operator', 'exec', 'namespace'],
      ['port-forward', 'operator', 'exec', 'namespace'],
      ['processes', 'operator', 'exec', 'namespace'],
      ['signal', 'operator', undefined, 'namespace'],
      ['pause', 'operator', undefined, 'namespace'],
      ['unpause', 'operator', undefined, 'namespace'],
      ['archive', 'operator', 'copy', 'namespace'],
      ['extract', 'operator', 'copy', 'namespace'],
    ],
  )
})

test.run()
