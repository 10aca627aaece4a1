/** The scheduler's model and the agent serve all dialects, so they name none, in code or in comments. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FILES, textOf } from './sources.ts'

const FOLDERS = ['scheduler/model/', 'node/agent/']
const DIALECT = /marathon|chronos|mesos|kubernetes|kubectl|k8s|fleet|swarm|docker/i

/** Field names and values that are in logs and snapshots, and therefore cannot change. */
const STORED_NAMES = [
  'marathonId',
  'dockerOptions',
  "'/mnt/mesos/sandbox'",
  "'mesos.sandbox'",
  "'.dockerconfigjson'",
  "'.dockercfg'",
]
/** The container runtime is not a dialect. */
const RUNTIME_NAMES = ["'docker'", '`docker`', 'Docker Engine', 'DOCKER_OPTIONS']

const namesDialect = (line: string): boolean =>
  DIALECT.test([...STORED_NAMES, ...RUNTIME_NAMES].reduce((rest, name) => rest.replaceAll(name, ''), line))

const LINES = FILES.filter(file => FOLDERS.some(folder => file.startsWith(folder))).flatMap(file =>
  textOf(file)
    .split('\n')
    .map((text, index) => ({ location: `${file}:${index + 1}`, text })),
)

test('the model and the agent name no dialect', () => {
  const offences = LINES.filter(({ text }) => namesDialect(text))
  assert.equal(
    offences.map(({ location, text }) => `${location}: ${text.trim()}`),
    [],
  )
})

test('each exception is in use', () => {
  const unused = [...STORED_NAMES, ...RUNTIME_NAMES].filter(
    name => !LINES.some(({ text }) => text.includes(name)),
  )
  assert.equal(unused, [])
})

test('the check finds a dialect beside an exception', () => {
  assert.ok(namesDialect('const id = pod.marathonId ?? manifests.chronos'), 'in code')
  assert.ok(namesDialect('/** Docker Engine runs it, as in Kubernetes. */'), 'in a comment')
  assert.not(namesDialect('readonly marathonId?: string'), 'a stored field')
})

test.run()
