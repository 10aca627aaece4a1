/** Exec instances: how they are parsed, stored and looked up. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { createExecTable } from '../../../../node/dialects/docker/sessions/exec-table.ts'
import { readExec, readStart } from '../../../../node/dialects/docker/sessions/read-exec.ts'
import { id } from '../../scheduler/fixtures.ts'
import { DockerWorld, UNSCOPED } from './world.ts'

const { state } = new DockerWorld().init('ash', 'birch').apply({ count: 1 }).settle()
const web = findContainer(state, 'web', UNSCOPED)
let randomCount = 0
const randomId = (): string => String(randomCount++)

test('an exec is parsed with its environment, user, working directory and streams', () => {
  const body = {
    Cmd: ['env'],
    Env: ['A=1=2', 'B'],
    User: 'app',
    WorkingDir: '/srv',
    Tty: true,
    AttachStdout: true,
    ConsoleSize: null,
  }
  const { request, streams } = readExec(body, web)
  const options = { user: 'app', workingDir: '/srv' }
  const expected = {
    type: 'exec',
    pod: web.pod.id,
    container: 'main',
    command: ['env'],
    tty: true,
    ...options,
  }
  assert.equal(request, { ...expected, env: { A: '1=2', B: '' } })
  assert.equal(streams, { tty: true, stdin: false, stdout: true, stderr: false })
})

test('a body without a command or with a wrong type is rejected', () => {
  for (const body of [undefined, {}, { Cmd: [] }, { Cmd: ['ls'], Tty: 'yes' }])
    assert.throws(
      () => readExec(body, web),
      (thrown: Error) => thrown.name === 'Failure',
      JSON.stringify(body),
    )
})

test('the Tty of exec start decides whether output is multiplexed, regardless of exec create', () => {
  const both = { stdin: false, stdout: true, stderr: true }
  const shapeOf = (created: boolean, body: unknown) => readStart(body, { ...both, tty: created }).streams
  for (const created of [true, false]) {
    assert.equal(shapeOf(created, { Detach: false, Tty: false }), { ...both, tty: false })
    assert.equal(shapeOf(created, {}), { ...both, tty: false })
    assert.equal(shapeOf(created, { Tty: true }), { ...both, tty: true, stderr: false })
  }
})

test('exec start parses the console size and Detach', () => {
  const created = { tty: true, stdin: true, stdout: true, stderr: true }
  assert.equal(readStart({ Tty: true, ConsoleSize: [20, 70] }, created).size, { rows: 20, columns: 70 })
  for (const body of [
    { ConsoleSize: [20, 70] },
    { Tty: true, ConsoleSize: [0, 0] },
    { Tty: true },
    undefined,
  ])
    assert.is(readStart(body, created).size, null)
  assert.is(readStart({ Detach: true }, created).isDetached, true)
  assert.throws(
    () => readStart({ Detach: 'yes' }, created),
    (thrown: Error) => thrown.name === 'Failure',
  )
})

test('Privileged is passed on in the exec request', () => {
  assert.is(readExec({ Cmd: ['ls'], Privileged: true }, web).request.privileged, true)
  assert.not('privileged' in readExec({ Cmd: ['ls'], Privileged: false }, web).request)
})

test('an exec id starts with the pod id, and identifies the node that stores it', () => {
  const [ash, birch] = [createExecTable(id('ash'), randomId), createExecTable(id('birch'), randomId)]
  const { request, streams } = readExec({ Cmd: ['ls'] }, web)
  const exec = ash.create(web, request, streams)
  assert.match(exec.id, new RegExp(`^${web.pod.id}[0-9a-f]{44}$`))
  assert.is(ash.get(exec.id)?.exec, exec)
  assert.is(birch.get(exec.id), null)
  assert.is(birch.findOwner(exec.id, state)?.name, 'ash')
  assert.is(birch.findOwner('nosuch', state), null)
})

test('the oldest execs are evicted, except running ones', () => {
  const table = createExecTable(id('ash'), randomId)
  const { request, streams } = readExec({ Cmd: ['ls'] }, web)
  const [first, second] = [table.create(web, request, streams), table.create(web, request, streams)]
  table.get(first.id)!.run.isRunning = true
  for (let count = 0; count < 1_000; count++) table.create(web, request, streams)
  assert.ok(table.get(first.id) !== null, 'the running exec is retained')
  assert.is(table.get(second.id), null)
})

test.run()
