/**
 * Starts a run of a container: removes the previous container, joins the pod's network, then creates and starts a new
 * one. A kept container is restarted in place instead, as with `docker start`.
 */

import type { ContainerInfo } from 'dockerode'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { failureOfRefusal } from '../engine/client.ts'
import type { RetainedLogs } from '../logs/retained-logs.ts'
import { withPodAddress } from '../pod-address.ts'
import type { ContainerKey, ContainerRun, ContainerState } from '../runtime.ts'
import type { CommandCheck } from './command-check.ts'
import { hasRun, idOf, isLive, keyFilter, LABEL, nameOf, ownsNetwork, podFilter } from './containers.ts'
import { createOptions, type Host, limitsOf } from './create-options.ts'
import type { KnownEngine } from './engine-info.ts'
import { fetchImageFacts, withExposedPort, withImageFacts } from './image-config.ts'
import { type Images, imageSpecOf } from './images/store.ts'
import { withInitFallback } from './launch.ts'
import { allFrom } from './output.ts'
import type { PodDeps } from './pod/deps.ts'
import { addressIn } from './pod/engine-address.ts'
import type { Pods } from './pod/pods.ts'
import { hasProgramFor } from './pod/program-image.ts'
import { assertNoSandboxNeeded, canRestart, hasLostSandbox, type Sandbox } from './pod/sandbox.ts'
import { withoutCredentials } from './pod/shared-volumes.ts'
import { recordLastExit } from './runs.ts'
import type { EarlyOutput } from './sessions/early-output.ts'
import type { HeldSessions } from './sessions/held-sessions.ts'
import type { ContainerStates } from './states.ts'

export type StartDeps = Pick<PodDeps, 'engine' | 'abilities' | 'teardown' | 'launcher'> & {
  /** Lists containers by label. `isAll` includes those that do not run. */
  readonly query: (label: string[], isAll: boolean) => Promise<ContainerInfo[]>
  readonly logs: RetainedLogs | null
  readonly images: Images
  readonly commands: CommandCheck
  readonly pods: Pods
  readonly states: ContainerStates
  readonly early: EarlyOutput
  readonly held: HeldSessions
  /**
   * The `idOf` of each container that this daemon is starting. The runtime removes containers that were created but
   * never started when it lists them, and must skip these.
   */
  readonly starting: Set<string>
}

/** Idempotent: returns the state of a container that already runs. The caller holds the container's lock. */
export const startContainer = async (deps: StartDeps, requested: ContainerRun): Promise<ContainerState> => {
  const { engine, query, logs, images, teardown, launcher, commands, pods, states, early, held, starting } =
    deps
  let run = requested
  const listed = await query(podFilter(run.key), true)
  const previous = listed.filter(({ Labels }) => Labels[LABEL.container] === run.key.container)
  const running = previous.find(info => isLive(info) && !hasLostSandbox(info, listed))
  if (running !== undefined) return fetchState(deps, run.key, running.Id)
  const kept = run.pod.keepsContainers ? previous.find(info => canRestart(info, listed)) : undefined
  for (const info of previous) {
    if (info === kept) continue
    if (hasRun(info)) await logs?.keep(run.key, info.Id, allFrom(engine, info.Id))
    await teardown.remove(info.Id, { force: true, users: 'end' })
  }
  // A client may have changed the limits since the container was created.
  if (kept !== undefined) await updateLimits(deps, run.key, run.spec)
  const Image = await images.referenceOf(imageSpecOf(run))
  starting.add(idOf(run.key))
  try {
    const abilities = await deps.abilities()
    const facts = await fetchImageFacts(engine, Image, run, abilities)
    run = withExposedPort(run, facts)
    const host = await findNetworkHost(pods, run, listed, abilities)
    run = await withPodAddress(run, () => addressIn(engine, host, run.address))
    const id = await withInitFallback(abilities, async () => {
      const options = withImageFacts(createOptions(run, abilities, host), run, facts)
      const complete = await pods.complete(run, { ...options, Image })
      const created = kept?.Id ?? (await launcher.create(nameOf(run), complete))
      const isKept = run.pod.keepsContainers === true
      if (isKept) await recordLastExit(engine, created, kept === undefined)
      const checked = isKept ? Promise.resolve() : commands.assertRunnable(created)
      const isInteractive = isKept && (run.spec.tty === true || run.spec.stdin !== undefined)
      const ready = Promise.all([
        host?.started,
        // `handOver` changes the owner of mounted files. It waits for the command check, during which the engine has
        // those files mounted.
        checked.then(() => pods.handOver(run, created)),
        isInteractive ? early.hold(created) : undefined,
        run.awaitsClient ? held.hold(run, created) : undefined,
      ])
      await launcher.start(created, run.key.podName, { ready, isKept })
      states.forget(created)
      return created
    })
    return await fetchState(deps, run.key, id)
  } catch (thrown) {
    throw withoutCredentials(run, thrown)
  } finally {
    starting.delete(idOf(run.key))
  }
}

/** Null for a container that gets a network of its own. */
const findNetworkHost = async (
  pods: Pods,
  run: ContainerRun,
  listed: readonly ContainerInfo[],
  { architecture }: KnownEngine,
): Promise<(Host & Partial<Sandbox>) | null> => {
  const { key, pod } = run
  const isFirst = key.container === pod.firstContainer
  const first = isFirst
    ? undefined
    : listed.find(info => isLive(info) && ownsNetwork(info, pod.firstContainer))
  if (first !== undefined) return { id: first.Id }
  if (pod.sandbox !== undefined && hasProgramFor(architecture))
    return { ...(await pods.sandboxes.ensure(run, pod.sandbox, listed)), sandbox: pod.sandbox }
  if (pod.sandbox !== undefined) assertNoSandboxNeeded(pod.sandbox, architecture)
  if (isFirst) return null
  throw new Failure('E_NOT_FOUND', {
    message: `The container ${key.container} of ${key.podName} has no network to join.`,
    why: `the pod's first container, ${pod.firstContainer}, does not run`,
  })
}

/** The state right after the start. The run may have ended already. */
export const fetchState = async (
  { query, states }: StartDeps,
  key: ContainerKey,
  id: string,
): Promise<ContainerState> => {
  const listed = await query(podFilter(key), true)
  const info = listed.find(other => other.Id === id)
  if (info !== undefined && isLive(info)) return states.running(key, info, listed)
  const ended = await states.ended(key, id)
  if (ended !== null) return ended
  throw new Failure('E_NOT_FOUND', `The container of ${key.podName} was removed while it started.`)
}

export const updateLimits = async (
  { engine, query, abilities }: StartDeps,
  key: ContainerKey,
  spec: ContainerSpec,
): Promise<void> => {
  const limits = { ...limitsOf(spec, await abilities()), ...spec.dockerOptions }
  for (const { Id } of await query(keyFilter(key), true))
    await engine
      .call('change the limits of a container', abortSignal =>
        engine.docker.getContainer(Id).update({ ...limits, abortSignal }),
      )
      .catch(thrown => {
        throw failureOfRefusal(thrown, `change the limits of ${key.podName}`)
      })
}
