// Runs the examples in the manuals of marathon-node and marathon-event-bus-client.
// Arguments: the folder of the packages, the server, a token.
const { createRequire } = require('node:module')
const assert = require('node:assert/strict')

const [, , folder, server, token] = process.argv
const load = createRequire(`${folder}/x.js`)
const marathon = load('marathon-node')(server, { auth: { user: 'any', pass: token } })
const EventBus = load('marathon-event-bus-client')

const until = async (what, look) => {
  const end = Date.now() + 40_000
  while (Date.now() < end) {
    const found = await look()
    if (found) return found
    await new Promise(done => setTimeout(done, 50))
  }
  throw new Error(`waited in vain for ${what}`)
}
const settled = () => until('no deployment', async () => (await marathon.deployments.getList()).length === 0)

const main = async () => {
  const url = new URL(server)
  const seen = []
  const eventTypes = ['deployment_info', 'deployment_success', 'status_update_event', 'api_post_event']
  const bus = new EventBus({
    marathonHost: url.hostname,
    marathonPort: url.port,
    eventTypes,
    marathonHeaders: { Authorization: `token=${token}` },
    handlers: Object.fromEntries(eventTypes.map(type => [type, (_name, data) => seen.push(data)])),
  })
  bus.on('error', () => undefined)
  const subscribed = new Promise(done => bus.on('subscribed', done))
  bus.subscribe()
  await subscribed

  const app = { id: '/js/app', cmd: 'sleep 1000', cpus: 0.1, mem: 16, instances: 1 }
  const made = await marathon.apps.create(app)
  assert.equal(made.id, '/js/app')
  await settled()
  await until('the end of the deployment on the stream', () =>
    seen.find(event => event.eventType === 'deployment_success' && event.id === made.deployments[0].id),
  )
  assert.ok(seen.some(({ eventType, plan }) => eventType === 'deployment_info' && plan.steps[0].actions[0].app === '/js/app'))
  const running = seen.find(({ taskStatus }) => taskStatus === 'TASK_RUNNING')
  const { tasks } = await marathon.apps.getTasks('js/app')
  assert.deepEqual([running.taskId, running.host, running.ports], [tasks[0].id, tasks[0].host, tasks[0].ports])

  await marathon.apps.update('js/app', { instances: 2 })
  await settled()
  assert.equal((await marathon.apps.getOne('js/app')).app.tasksRunning, 2)
  const { versions } = await marathon.apps.getVersions('js/app')
  assert.equal((await marathon.apps.getVersion('js/app', versions[0])).id, '/js/app')
  await marathon.apps.restart('js/app')
  await settled()
  const [first] = (await marathon.tasks.getList()).tasks.filter(({ appId }) => appId === '/js/app')
  await marathon.apps.killTask('js/app', first.id, false)
  await until('its end on the stream', () =>
    seen.find(({ taskId, taskStatus }) => taskId === first.id && /KILL/.test(taskStatus)),
  )
  await settled()
  await marathon.tasks.kill({ ids: [] })
  await marathon.groups.create({ id: '/jsgroup', apps: [{ ...app, id: '/jsgroup/a' }] })
  await settled()
  assert.equal((await marathon.groups.getOne('jsgroup')).apps.length, 1)
  await marathon.groups.destroy('jsgroup')
  await settled()
  assert.equal((await marathon.info.get()).name, 'marathon')
  assert.ok((await marathon.leader.get()).leader)
  assert.deepEqual((await marathon.queue.get()).queue, [])
  const stream = marathon.events.createEventSource({
    eventType: ['app_terminated_event'],
    headers: { Authorization: `token=${token}` },
  })
  const ended = new Promise(done => stream.addEventListener('app_terminated_event', done))
  await new Promise(done => stream.on('open', done))
  await marathon.apps.destroy('js/app')
  assert.equal(JSON.parse((await ended).data).appId, '/js/app')
  stream.close()
  console.log('all done')
  process.exit(0)
}

main().catch(error => {
  console.error(error)
  process.exit(1)
})
