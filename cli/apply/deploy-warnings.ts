/**
 * Warnings about a workload whose pods are all ready. They depend on the image, which only the nodes can inspect, so
 * they cannot be given before the pods run.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { isHealthRequired, SITE_PORT_DEFAULT, sitesOfSpec } from '../../scheduler/index.ts'
import type { CommandContext } from '../command.ts'
import { isUpToDate } from '../output/pod-state.ts'
import type { Snapshot } from '../rollout-failures.ts'

/** How long to wait for a site to respond. A pod without a health check is ready before its process listens. */
const LISTEN_WAIT_MS = 5_000
const POLL_MS = 250

/** Returns one sentence per warning. */
export const findDeployWarnings = async (
  snapshot: Snapshot,
  session: CommandContext,
): Promise<readonly string[]> => {
  const { name, spec } = snapshot.workload
  const pod = snapshot.pods.find(each => each.state === 'running' && isUpToDate(each, snapshot.workload))
  if (pod === undefined) return []
  const warnings: string[] = []
  if (isHealthRequired(spec.labels) && pod.health === 'none')
    warnings.push(
      `${name} runs without a health check, so service_healthy waits only until it has started: add a healthcheck to the service`,
    )
  const exposed = pod.containers[0]?.exposedPorts
  if (exposed !== undefined && exposed.length !== 1)
    warnings.push(
      `${name} has a site without a port, and its image exposes ${exposed.join(', ') || 'no TCP port'}, so the site uses port ${SITE_PORT_DEFAULT}. To choose one: -p PORT for tutti run, port in sites, or the port label`,
    )
  if (sitesOfSpec(spec).length > 0) warnings.push(...(await findSiteProblems(name, session)))
  return warnings
}

const findSiteProblems = async (
  name: string,
  { client, signal }: CommandContext,
): Promise<readonly string[]> => {
  const untilMs = performance.now() + LISTEN_WAIT_MS
  let previous: readonly string[] = []
  try {
    for (;;) {
      const sites = await client.sites()
      const failing = sites.filter(({ owner, problem }) => owner === `workload/${name}` && problem !== null)
      const problems = failing.map(({ url, problem }) => `${url} does not respond: ${problem}`)
      // A probe that times out on a busy node finds no problem, so a second one must confirm that a problem is gone.
      if (problems.length === 0 ? previous.length === 0 : performance.now() >= untilMs) return problems
      previous = problems
      await pause(POLL_MS, undefined, { signal })
    }
  } catch {
    // Not an error: the deploy has succeeded, and `tutti sites` shows the same problems.
    return []
  }
}
