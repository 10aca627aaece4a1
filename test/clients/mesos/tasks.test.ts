/** The lifecycle of Mesos tasks on a real node, and the status updates that their framework receives. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'

const SOON_MS = 40_000

type Status = {
  readonly task_id: { readonly value: string }
  readonly agent_id: { readonly value: string }
  readonly state: string
  readonly uuid?: string
  readonly message?: string
  readonly reason?: string
  readonly healthy?: boolean
}
type Offer = {
  readonly id: { readonly value: string }
  readonly agent_id: { readonly value: string }
  readonly resources: readonly { readonly name: string; readonly scalar?: { readonly value: number } }[]
}
const cpusOf = ({ resources }: Offer): number =>
  resources.find(({ name }) => name === 'cpus')?.scalar?.value ?? 0

type Event = {
  readonly type: string
  readonly subscribed?: { readonly framework_id: { readonly value: string } }
  readonly offers?: { readonly offers: readonly Offer[] }
  readonly update?: { readonly status: Status }
}

/** A scheduler that acknowledges each status immediately, as most do. */
class Scheduler {
  readonly offers: Offer[] = []
  readonly statuses: Status[] = []
  framework = ''
  readonly #url: string
  readonly #headers: Record<string, string>
  readonly #end = new AbortController()

  constructor(address: string, token: string) {
    this.#url = `http://${address}/api/v1/scheduler`
    this.#headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  }

  async subscribe(): Promise<void> {
    const subscribe = { framework_info: { user: 'root', name: 'test' } }
    const response = await this.#post({ type: 'SUBSCRIBE', subscribe })
    this.#headers['mesos-stream-id'] = response.headers.get('mesos-stream-id') ?? ''
    void this.#read(response.body!).catch(() => undefined)
    await until('the subscription', SOON_MS, async () => this.framework || null)
  }

  call(type: string, body: object = {}): Promise<Response> {
    const framework_id = { value: this.framework }
    return this.#post({ framework_id, type, [type.toLowerCase()]: body })
  }

  /** Launches the tasks in one ACCEPT call, as a task group if `isGroup` is set. */
  async launch(tasks: readonly object[], isGroup = false): Promise<void> {
    // The resources that an earlier task freed arrive as a separate offer.
    const offers = await until('offers', SOON_MS, async () =>
      this.offers.reduce((sum, offer) => sum + cpusOf(offer), 0) < 1 ? null : this.offers.splice(0),
    )
    const infos = tasks.map(task => ({ agent_id: offers[0]!.agent_id, ...task }))
    const executor = { type: 'DEFAULT', executor_id: { value: 'group' } }
    const operation = isGroup
      ? { type: 'LAUNCH_GROUP', launch_group: { executor, task_group: { tasks: infos } } }
      : { type: 'LAUNCH', launch: { task_infos: infos } }
    const filters = { refuse_seconds: 0 }
    const { status } = await this.call('ACCEPT', {
      offer_ids: offers.map(({ id }) => id),
      operations: [operation],
      filters,
    })
    assert.is(status, 202)
  }

  statesOf(id: string): readonly string[] {
    return this.statuses.filter(({ task_id }) => task_id.value === id).map(({ state }) => state)
  }

  ended(id: string): Promise<Status> {
    return until(`a terminal status of ${id}`, SOON_MS, async () => {
      const last = this.statuses.findLast(({ task_id }) => task_id.value === id)
      return last && !/STARTING|RUNNING|STAGING/.test(last.state) ? last : null
    })
  }

  close(): void {
    this.#end.abort()
  }

  #post(call: object): Promise<Response> {
    const { signal } = this.#end
    return fetch(this.#url, { method: 'POST', headers: this.#headers, body: JSON.stringify(call), signal })
  }

  /** Reads the RecordIO stream, in which each event is prefixed with its length. */
  async #read(body: ReadableStream<Uint8Array>): Promise<void> {
    let text = ''
    for await (const bytes of body) {
      text += Buffer.from(bytes).toString()
      for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n')) {
        const end = at + 1 + Number(text.slice(0, at))
        if (text.length < end) break
        this.#take(JSON.parse(text.slice(at + 1, end)) as Event)
        text = text.slice(end)
      }
    }
  }

  #take({ subscribed, offers, update }: Event): void {
    if (subscribed) this.framework = subscribed.framework_id.value
    if (offers) this.offers.push(...offers.offers)
    if (!update) return
    const { task_id, agent_id, uuid } = update.status
    this.statuses.push(update.status)
    if (uuid === undefined) return
    // The last acknowledgement may still be in flight when the test ends.
    void this.call('ACKNOWLEDGE', { task_id, agent_id, uuid }).catch(() => undefined)
  }
}

const info = (id: string, value: string, more: object = {}) => ({
  name: id,
  task_id: { value: id },
  resources: [
    { name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } },
    { name: 'mem', type: 'SCALAR', scalar: { value: 16 } },
  ],
  command: { value },
  ...more,
})

let cluster: LocalCluster
let scheduler: Scheduler

test.before(async () => {
  cluster = await LocalCluster.start(1)
  const { token } = await clientOf(cluster)
  scheduler = new Scheduler(cluster.node(0).apiAddress, token)
  await scheduler.subscribe()
})
test.after(async () => {
  scheduler?.close()
  await cluster?.stop()
})

test('a framework receives the statuses of a task that finishes, fails or times out', async () => {
  await scheduler.launch([
    info('good', 'echo "in $MESOS_SANDBOX as $MESOS_TASK_ID"'),
    info('bad', 'exit 7'),
    info('late', 'sleep 1000', { max_completion_time: { nanoseconds: 1_000_000_000 } }),
  ])
  assert.is((await scheduler.ended('good')).state, 'TASK_FINISHED')
  const bad = await scheduler.ended('bad')
  assert.equal(scheduler.statesOf('bad'), ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FAILED'])
  assert.is(bad.message, 'Command exited with status 7')
  assert.is((await scheduler.ended('late')).reason, 'REASON_MAX_COMPLETION_TIME_REACHED')
  const { stdout } = await cluster.tutti(cluster.node(0), ['logs', `${scheduler.framework}/good`])
  assert.match(stdout, /in \/.+\/work as good/, 'the logs remain after the task has finished')
})

test('a killed task gets TASK_KILLED', async () => {
  await scheduler.launch([info('long.1', 'sleep 1000')])
  await until('the task to run', SOON_MS, async () =>
    scheduler.statesOf('long.1').includes('TASK_RUNNING') ? true : null,
  )
  await scheduler.call('KILL', { task_id: { value: 'long.1' } })
  assert.is((await scheduler.ended('long.1')).state, 'TASK_KILLED')
})

test('a task whose health check fails gets TASK_FAILED', async () => {
  const health_check = {
    type: 'COMMAND',
    command: { value: 'exit 1' },
    delay_seconds: 0,
    grace_period_seconds: 0,
    interval_seconds: 0.2,
  }
  await scheduler.launch([info('ill', 'sleep 1000', { health_check })])
  const { state, healthy } = await scheduler.ended('ill')
  assert.equal({ state, healthy }, { state: 'TASK_FAILED', healthy: false })
})

test('the tasks of a group finish independently, and one failure kills the rest', async () => {
  const gate = join(cluster.directory, 'fail')
  await scheduler.launch(
    [
      info('first', 'sleep 1'),
      info('second', `until [ -e ${gate} ]; do sleep 0.1; done; exit 3`),
      info('third', 'sleep 1000'),
    ],
    true,
  )
  assert.is((await scheduler.ended('first')).state, 'TASK_FINISHED')
  await until(
    'the second task to run',
    SOON_MS,
    () => scheduler.statesOf('second').includes('TASK_RUNNING') || null,
  )
  assert.equal(scheduler.statesOf('second'), ['TASK_STARTING', 'TASK_RUNNING'])
  writeFileSync(gate, '')
  assert.is((await scheduler.ended('second')).message, 'Command exited with status 3')
  assert.is((await scheduler.ended('third')).state, 'TASK_KILLED')
})

test.run()
