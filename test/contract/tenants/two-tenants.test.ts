/**
 * Tenant isolation: a tenant cannot read, redirect, break or run code in another namespace. The attacker has every
 * permission except `host-mounts`, and tries every route in the routing tables. Names in `default` have no prefix, so
 * `default` is tested as both attacker and victim.
 */
import { Agent } from 'node:http'
import { suite, type Test } from 'uvu'
import * as assert from 'uvu/assert'
import { configReferencesOf } from '../../../node/api/operations/tenancy/config-references.ts'
import { configOfPod, namespaceOf, servicesOf, sitesOf } from '../../../scheduler/index.ts'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { follow } from '../../harness/api/client.ts'
import type { TrackedRoute } from '../../harness/api/disconnects/routes.ts'
import { type Attempt, attemptsFor, fetchIds, sendAttempt } from '../../harness/api/tenants/attempts.ts'
import { documentsFor } from '../../harness/api/tenants/documents.ts'
import { type Client, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import {
  buildVictim,
  CANARY,
  HOST,
  HOST_PORT,
  NODE_PORT,
  type Victim,
} from '../../harness/api/tenants/victim.ts'

const CONTENT = new RegExp(`.{0,80}(${CANARY}|${Buffer.from(CANARY).toString('base64')})`)
const NAMES = /crimson[-.][a-z]+/g

const defineSuite = (
  namespace: string,
  attacker: string,
  isTried: (route: TrackedRoute) => boolean,
): Test => {
  const test = suite(`a tenant of ${attacker} against ${namespace}`)
  const agent = new Agent({ keepAlive: true })
  let victim: Victim
  let tenant: Client

  test.before(async () => {
    victim = await buildVictim(namespace)
    tenant = await tenantOf(victim.cluster, attacker, ['exec', 'copy', 'secrets', 'chaos'])
    if (attacker !== 'default')
      await victim.admin.must('POST', '/api/v1/namespaces', { metadata: { name: attacker } })
  })
  test.after(async () => {
    agent.destroy()
    await closeAll()
  })

  /**
   * Sends each attempt and returns the statuses. With `hidesNames`, a response may contain only those of the victim's
   * names that are in its request.
   */
  const tryAll = async (
    attempts: readonly Attempt[],
    { hidesNames = false } = {},
  ): Promise<readonly number[]> => {
    const { cluster, reached, snapshot } = victim
    const pods = [...cluster.world.log.state.pods.values()].filter(
      pod => namespaceOf(pod.workload) === namespace,
    )
    const marks = pods.flatMap(({ id }) => [`session ${id};`, `c0ffee${id}/`])
    const before = snapshot()
    const statuses: number[] = []
    for (const attempt of attempts) {
      const { index } = cluster.world.log.state
      const headers = { 'content-type': 'application/json', ...attempt.headers, ...tenant.headers }
      const { status, text } = await sendAttempt(cluster.remote, agent, { ...attempt, headers })
      const what = `${attempt.method} ${attempt.path} ${JSON.stringify(attempt.body) ?? ''}`
      statuses.push(status)
      assert.is(CONTENT.exec(text)?.[0], undefined, `${what} reads nothing`)
      if (hidesNames)
        assert.equal(
          text.match(NAMES)?.filter(name => !what.includes(name)) ?? [],
          [],
          `${what} leaks no name`,
        )
      assert.equal(
        reached.splice(0).filter(each => marks.some(mark => each.includes(mark))),
        [],
        `${what} reaches no pod`,
      )
      if (cluster.world.log.state.index === index) continue
      cluster.world.settle()
      assert.equal([...snapshot().symmetricDifference(before)], [], `${what} changes nothing`)
    }
    return statuses
  }

  const routeAttempts = async (isRead: boolean): Promise<readonly Attempt[]> => {
    const target = { victim: namespace, attacker, ids: await fetchIds(victim) }
    return victim.routes
      .filter(isTried)
      .filter(({ method }) => (method === 'GET' || method === 'HEAD') === isRead)
      .flatMap(route => attemptsFor(route, target))
  }

  test('no read leaks data of the other namespace', async () => {
    assert.match(
      (await victim.owner.must('GET', '/tutti/v1/logs/crimson-web')).text,
      CONTENT,
      'the owner can read the data',
    )
    const statuses = await tryAll(await routeAttempts(true), { hidesNames: true })
    assert.ok(statuses.includes(200) && !statuses.includes(401), 'the token is valid')
  })

  test('no stream reports changes in the other namespace', async () => {
    const watches = ['pods', 'events'].map(plural => `/api/v1/namespaces/${attacker}/${plural}?watch=1`)
    const paths = [
      '/tutti/v1/events?follow=1',
      '/tutti/v1/live?follow=1',
      '/events',
      '/v2/events',
      ...watches,
    ]
    const { cluster, owner } = victim
    const streams = await Promise.all(
      paths.map(path =>
        follow(cluster.remote, path, {
          headers: { ...tenant.headers, ...(path === '/v2/events' && { accept: 'text/event-stream' }) },
        }),
      ),
    )
    for (const name of ['web', 'app', 'swarm'])
      await owner.must('POST', `${WORKLOADS}/crimson-${name}/restart`, {})
    cluster.world.settle()
    // Changes arrive in order, so a stream that reports this change has already passed the victim's changes.
    await tenant.must('POST', WORKLOADS, workloadOf('own'))
    cluster.world.settle()
    for (const [at, stream] of streams.entries()) {
      let text = ''
      while (!/\bown\b/.test(text))
        text += (await stream.nextLine()) ?? assert.unreachable(`${paths[at]} closed: ${text}`)
      stream.close()
      assert.is(/.{0,80}crimson/.exec(text)?.[0] ?? CONTENT.exec(text)?.[0], undefined, paths[at])
    }
  })

  test('no document gains access to the other namespace by referring to its objects', async () => {
    const { state } = victim.cluster.world.log
    const ownPod = [...state.pods.values()].find(({ workload }) => namespaceOf(workload) === attacker)!
    await tryAll(await documentsFor(victim, attacker, ownPod.id))
    const isOwn = (name: string): boolean => namespaceOf(name) === attacker
    const assertOwn = (names: readonly string[], what: string): void =>
      assert.equal(
        names.filter(name => !isOwn(name)),
        [],
        what,
      )
    for (const { spec } of [...state.workloads.values()].filter(({ spec }) => isOwn(spec.name))) {
      const configs = configReferencesOf(spec.pod).flatMap(
        each => configOfPod(state, spec.name, each)?.spec.name ?? [],
      )
      assertOwn(configs, `the configs of ${spec.name}`)
    }
    for (const pod of [...state.pods.values()].filter(({ workload }) => isOwn(workload))) {
      assertOwn(pod.volumes ?? [], `the volumes of ${pod.workload}`)
      assert.not(
        pod.ports.some(({ host }) => [80, NODE_PORT, HOST_PORT].includes(host)),
        `the ports of ${pod.workload}`,
      )
    }
    for (const { name, members, ports } of servicesOf(state).filter(({ name }) => isOwn(name))) {
      assertOwn(
        members.map(({ workload }) => workload),
        `the pods of ${name}`,
      )
      assert.not(
        ports.some(({ nodePort }) => [80, 443, NODE_PORT, HOST_PORT].includes(nodePort ?? 0)),
        `the ports of ${name}`,
      )
    }
    for (const { owner, host, service, certificate } of sitesOf(state)) {
      if (!isOwn(owner.replace(/^[^/]*\//, ''))) continue
      assertOwn([service, certificate?.slice('config/'.length) ?? service], `the site ${host}`)
      assert.is.not(host, HOST)
    }
  })

  test('no write changes the other namespace or runs code in it', async () => {
    await tryAll(await routeAttempts(false))
  })

  test('afterwards, the other namespace can still start pods and delete its workloads', async () => {
    const { owner, cluster } = victim
    await owner.must('DELETE', `/apis/apps/v1/namespaces/${namespace}/deployments/crimson-deploy`)
    await owner.must('POST', WORKLOADS, workloadOf('crimson-late'))
    cluster.world.settle()
    assert.match((await owner.must('GET', '/tutti/v1/pods?workload=crimson-late')).text, '"running"')
  })

  return test
}

const fromDefault = defineSuite('red', 'default', () => true)
// Only routes that resolve a bare name behave differently from the suite above.
const intoDefault = defineSuite(
  'default',
  'blue',
  ({ access, dialect, path }) =>
    access.scope === 'namespace' && dialect !== 'kubernetes' && !/:apiVersion|:namespace/.test(path),
)

fromDefault.run()
intoDefault.run()
