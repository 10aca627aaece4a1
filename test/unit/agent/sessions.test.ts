import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createLocalSessions, SESSIONS_MAX } from '../../../node/agent/sessions.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { ContainerKey } from '../../../node/runtime/runtime.ts'
import type { Session, SessionRequest } from '../../../node/runtime/session.ts'
import { scriptedSession } from '../../../node/runtime/sessions/scripted-session.ts'
import type { Pod, PodId } from '../../../scheduler/index.ts'
import { apiWorld, spec } from '../../harness/api/world.ts'

const story = suite('sessions with containers of this node')

const { signal } = new AbortController()

const onePod = (containers = ['main', 'log']) => {
  const world = apiWorld(['ash'])
  world.apply(spec('web'))
  world.settle()
  const [pod] = [...world.log.state.pods.keys()] as [PodId]
  const status = (name: string) =>
    ({ name, image: null, runtimeId: '1', state: 'running', exitCode: null }) as const
  world.report({ id: pod, containers: containers.map(status) })
  const opened: ContainerKey[] = []
  const late: (() => void)[] = []
  const open = createLocalSessions({
    state: () => world.log.state,
    async catchUp() {
      for (const hear of late.splice(0)) hear()
    },
    subscribe: world.deps('ash').consensus.subscribe,
    runtime: {
      async open(key, request, options) {
        if (request.type === 'archive') throw new Failure('E_NOT_FOUND', 'the container was removed')
        opened.push(key)
        return scriptedSession(async function* () {
          yield { type: 'exit', code: 0 }
        }, options.signal)
      },
    },
  })
  const exec = (container: string | null = null, id = pod): SessionRequest => ({
    pod: id,
    container,
    type: 'exec',
    command: ['ls'],
    env: {},
    tty: false,
  })
  return { world, pod, open, exec, opened, late }
}

const codeOf = (opening: Promise<Session>): Promise<string> =>
  opening.then(
    () => 'opened',
    (thrown: Failure) => thrown.code,
  )

story('a session defaults to the first container', async () => {
  const { open, exec, opened } = onePod()
  for (const container of [null, 'log']) await open(exec(container), { signal })
  assert.equal(
    opened.map(({ podName, container }) => [podName, container]),
    [
      ['web.1', 'main'],
      ['web.1', 'log'],
    ],
  )
})

story('an unknown pod or container is E_NOT_FOUND, and one that is not running is E_CONFLICT', async () => {
  const { world, pod, open, exec } = onePod()
  assert.is(await codeOf(open(exec(null, 'other' as PodId), { signal })), 'E_NOT_FOUND')
  assert.is(await codeOf(open(exec('side'), { signal })), 'E_NOT_FOUND')
  const early = onePod([])
  assert.is(await codeOf(early.open(early.exec(), { signal })), 'E_CONFLICT')
  world.report({ id: pod, state: 'succeeded' })
  assert.is(await codeOf(open(exec(), { signal })), 'E_CONFLICT')
  const attach: SessionRequest = { pod, container: null, type: 'attach', fromStart: true }
  assert.is(
    await codeOf(open(attach, { signal })),
    'opened',
    'the output of a terminated pod may still exist',
  )
  const archive: SessionRequest = { pod, container: null, type: 'archive', path: '/' }
  assert.is(await codeOf(open(archive, { signal })), 'E_CONFLICT', 'the files of a terminated pod do not')
})

story('attaching to a starting pod with keepContainers waits for its container', async () => {
  const { world, pod, open } = onePod([])
  const { spec: service } = world.log.state.workloads.get('web')!
  const attach: SessionRequest = { pod, container: null, type: 'attach', fromStart: true }
  assert.is(await codeOf(open(attach, { signal })), 'E_CONFLICT', 'attaching to other pods does not wait')
  world.apply({ ...service, name: 'db', pod: { ...service.pod, keepContainers: true } })
  world.settle()
  const [plain] = [...world.log.state.pods.values()].filter(({ workload }) => workload === 'db')
  const opening = codeOf(open({ ...attach, pod: plain!.id }, { signal }))
  const leaving = new AbortController()
  const left = codeOf(open({ ...attach, pod: plain!.id }, leaving))
  leaving.abort()
  assert.is(await left, 'E_CONFLICT', 'a client that disconnects ends the wait')
  const status = { name: 'main', image: null, runtimeId: '1', exitCode: 0 }
  world.report({ id: plain!.id, state: 'succeeded', containers: [{ ...status, state: 'exited' }] })
  assert.is(await opening, 'opened')
})

story('the node catches up with the log before it reports a pod as unknown', async () => {
  const { world, pod, open, exec, late } = onePod()
  const pods = world.log.state.pods as Map<PodId, Pod>
  const row = pods.get(pod)!
  pods.delete(pod)
  late.push(() => pods.set(pod, row))
  assert.is(await codeOf(open(exec(), { signal })), 'opened')
})

story('sessions are limited, and each frees its slot when it completes, closes or fails', async () => {
  const { open, exec } = onePod()
  const controller = new AbortController()
  const fill = async () => {
    const sessions: Session[] = []
    for (let n = 0; n < SESSIONS_MAX; n++) sessions.push(await open(exec(), controller))
    assert.is(await codeOf(open(exec(), { signal })), 'E_BUSY')
    return sessions
  }
  for (const session of await fill()) session.close()
  for (const { frames } of await fill()) for await (const _ of frames);
  await fill()
  controller.abort()
  for (let n = 0; n < SESSIONS_MAX; n++) await codeOf(open(exec('side'), { signal }))
  assert.is(await codeOf(open(exec(), { signal })), 'opened')
})

story.run()
