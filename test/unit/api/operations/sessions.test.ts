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

const story = suite('sessions for callers')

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

story('the audit trail names the caller, the pod and the command', async () => {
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

story('a permission for commands does not allow copies, whatever the route has checked', async () => {
  const { pod, notes, open } = oneWorkload()
  await open(ANNE, { type: 'archive', pod, container: null, path: '/etc' }).then(
    () => assert.unreachable('it opened'),
    (thrown: Failure) => assert.is(thrown.code, 'E_FORBIDDEN'),
  )
  assert.equal(notes, [])
})

story('a privileged command also takes the permission host-mounts', async () => {
  const { pod, exec, open } = oneWorkload()
  const request = { ...exec(pod, ['ls']), privileged: true } as SessionRequest
  await open(ANNE, request).then(
    () => assert.unreachable('it opened'),
    (thrown: Failure) => assert.is(thrown.code, 'E_FORBIDDEN'),
  )
  const session = await open({ ...ANNE, grants: ['exec', 'host-mounts'] }, request)
  session.close()
})

story('a session that does not open is recorded with the code of its failure', async () => {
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

story('a pod of another namespace is as unknown as one that never was', async () => {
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

story('commands and copies take a permission each, beside the role operator', () => {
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

story.run()
