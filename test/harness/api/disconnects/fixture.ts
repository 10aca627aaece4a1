/** A fixture for leak tests: two nodes that serve all APIs, and counts of the resources that they hold for clients. */
import { DIALECTS } from '../../../../node/dialects/dialects.ts'
import { dataFrames } from '../../../../node/runtime/sessions/frames.ts'
import { type Script, scriptedSession } from '../../../../node/runtime/sessions/scripted-session.ts'
import { isEnded } from '../../../../scheduler/index.ts'
import type { Prng } from '../../prng.ts'
import { type ApiCluster, bearer, startApiCluster } from '../api-cluster.ts'
import { ask } from '../client.ts'
import { AT_MS, spec } from '../world.ts'
import { watchOpenFiles } from './open-files.ts'
import { type TrackedRoute, trackRoutes } from './routes.ts'

/** Enough output to fill the socket buffers quickly, so that the node experiences backpressure. */
const OUTPUT_BYTES = 200_000
const OUTPUT_EVERY_MS = 2
const PODS = 4
/** A Kubernetes pod, which has a predictable name. */
const BOX = { metadata: { name: 'box' }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }

export type LeakFixture = {
  readonly cluster: ApiCluster
  readonly routes: readonly TrackedRoute[]
  /** The authorization headers for requests over TCP. */
  readonly headers: Readonly<Record<string, string>>
  /**
   * Recreates the objects that requests refer to, if earlier requests removed them: running containers, and one that
   * has exited.
   */
  populate(): Promise<void>
  /** The resources that are still open for clients, by type. Empty if nothing has leaked. */
  open(): Readonly<Record<string, unknown>>
}

export const buildLeakFixture = async (dice: Prng): Promise<LeakFixture> => {
  const sessions = new Set<object>()
  const play = createScript(sessions, dice)
  const tracked = trackRoutes(DIALECTS)
  const built = await startApiCluster(
    ['ash', 'birch'],
    {
      openSession: async (_, { signal }) => scriptedSession(play, signal),
      engine: {
        async ask({ path, body, signal }) {
          if (body !== undefined && !(body instanceof Uint8Array)) for await (const _ of body);
          const { frames } = scriptedSession(play, signal)
          const isStream = /^\/(build|images)/.test(path)
          return { status: 200, headers: {}, body: isStream ? bytesOf(frames) : bytesOf([]) }
        },
        openBuildSession: async () => null,
      },
      leave: async () => undefined,
    },
    tracked.factories,
  )
  const { world, local } = built

  const populate = async (): Promise<void> => {
    const { workloads } = world.log.state
    // Pods that a client has stopped or removed keep running until the next plan.
    const pods = [...world.log.state.pods.values()].filter(
      pod => workloads.has(pod.workload) && pod.desired === 'running',
    )
    if (!pods.some(pod => pod.workload === 'box' && pod.state === 'running')) {
      if (workloads.has('box')) world.log.commit({ type: 'workload/Remove', name: 'box', atMs: AT_MS })
      world.settle()
      await ask(local, '/api/v1/namespaces/default/pods', { method: 'POST', body: BOX })
      world.settle()
    }
    const isUp = (slot: number): boolean =>
      pods.some(pod => pod.workload === 'web' && pod.slot === slot && pod.state === 'running')
    // The requests refer to `web.1` and `web.2`.
    if (!isUp(1) || !isUp(2)) {
      // Removing one pod of several leaves its slot empty until the workload is recreated.
      if (workloads.has('web')) world.log.commit({ type: 'workload/Remove', name: 'web', atMs: AT_MS })
      // Without this, a plan that has nothing else to do leaves the old pods in their slots.
      for (const { id, workload, state } of world.log.state.pods.values())
        if (workload === 'web' && !isEnded(state)) world.report({ id, state: 'stopped' })
      world.settle()
      world.apply(spec('web', { count: PODS }))
      world.settle()
    }
    if (pods.some(pod => pod.workload === 'once' && pod.state === 'succeeded')) return
    world.apply(spec('once', { kind: 'batch', restart: { ...spec('once').restart, policy: 'never' } }))
    world.settle()
    for (const { id, workload, state } of world.log.state.pods.values())
      if (workload === 'once' && state === 'running') world.report({ id, state: 'succeeded' })
  }

  await populate()
  const headers = bearer(await built.tokenFor('admin')).headers
  const routes = await tracked.all()
  // Each node loads most Kubernetes routes on the first request, and subscribes to the state from then on.
  for (const node of ['ash', 'birch']) await ask(local, `/api/v1/pods?node=${node}`)
  // A route of Mesos opens this listener on first use, and it stays open.
  for (const api of built.apis) await api.listenForProcesses()
  const newFiles = watchOpenFiles()
  const followersBefore = world.log.subscriberCount()
  return {
    cluster: built,
    routes,
    headers,
    populate,
    open() {
      const counts = {
        streams: tracked.streaming().join(', '),
        sessions: sessions.size,
        calls: world.openCallCount(),
        files: newFiles().join(', '),
        followers: world.log.subscriberCount() - followersBefore,
      }
      return Object.fromEntries(Object.entries(counts).filter(([, count]) => count !== 0 && count !== ''))
    },
  }
}

/** Some containers print endlessly, and others print nothing. All run until their client disconnects. */
const createScript = (open: Set<object>, dice: Prng): Script =>
  async function* (_, closed) {
    const session = {}
    open.add(session)
    const gone = new Promise<void>(resolve => {
      // Listens for the abort, because the session's frames may never be read to the end.
      const end = (): void => {
        open.delete(session)
        resolve()
      }
      if (closed.aborted) end()
      closed.addEventListener('abort', end, { once: true })
    })
    try {
      if (dice.chance(0.5))
        while (!closed.aborted) {
          yield* dataFrames('stdout', new Uint8Array(OUTPUT_BYTES))
          await Promise.race([gone, new Promise(done => setTimeout(done, OUTPUT_EVERY_MS))])
        }
      await gone
    } finally {
      open.delete(session)
    }
  }

async function* bytesOf(
  frames: AsyncIterable<{ readonly type: string; readonly bytes?: Uint8Array }> | readonly never[],
): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of frames) if (bytes !== undefined) yield bytes
}
