/** Runs the commands of the README and of the examples as they are written, in a root shell on a node. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import * as assert from 'uvu/assert'
import { matchesOutput, type PageCommand, parseCommands } from '../harness/docs/page-commands.ts'
import { DOCKER_29, KUBECTL_1_32, OPENSSL } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { NODE_LAUNCHER } from '../harness/program/launcher.ts'
import { type Finished, run, until } from '../harness/run-command.ts'
import type { Environment } from './environment.ts'
import { loadStandIn } from './images.ts'
import { CLIENTS_HEADING, PAGES_RUN } from './page-list.ts'
import { assertSuccess, WITHIN_MS } from './platforms/platform.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** Commands that only read, and whose output changes until the cluster has converged. All others run once. */
const POLLED = /^(curl |tutti logs |kubectl .*\bget )/
const POLL_MS = 500
/** Gives the node's data directory its default path, in a private mount namespace. */
const ON_NODE =
  'mount -t tmpfs tmpfs /var/lib && ln -s "$1" /var/lib/tutti && cd "$2" && exec bash -o pipefail -c "$3"'

const prepare = async ({ cluster, dataHost, point }: Environment): Promise<void> => {
  const nodes = [1, 2, 3].map(number => cluster.lab.host(number))
  await Promise.all([
    ...nodes.flatMap(host => ['nginx:1.28', 'redis:7.4'].map(image => loadStandIn(host, image))),
    ...['wordpress:6', 'mariadb:11.4'].map(image => loadStandIn(dataHost, image)),
    point('ash', dataHost),
    point('birch', cluster.lab.host(2)),
    point('blog.example.com', dataHost),
    // Keeps WordPress on the host that has its images. A copy would take longer than all the examples.
    ...['wordpress/data', 'wordpress/html'].map(async volume => {
      const create = ['volume', 'create', volume, '--on', dataHost.name]
      assertSuccess(create, await dataHost.tutti(create))
    }),
  ])
}

/** Returns a function that runs shell commands in a copy of the page's example, with a home folder of their own. */
const openShell = (page: string, { cluster, dataHost, caFile }: Environment) => {
  const home = mkdtempSync(join(cluster.lab.directory, 'home-'))
  if (page !== 'README.md') cpSync(join(ROOT, dirname(page)), home, { recursive: true })
  const bin = join(home, '.bin')
  mkdirSync(bin)
  const programs = {
    docker: need(DOCKER_29),
    kubectl: need(KUBECTL_1_32),
    openssl: need(OPENSSL),
  }
  for (const [name, path] of Object.entries(programs)) symlinkSync(path, join(bin, name))
  const tutti = `#!/bin/sh\nexec '${process.execPath}' '${NODE_LAUNCHER}' "$@"\n`
  writeFileSync(join(bin, 'tutti'), tutti, { mode: 0o755 })
  const env = { PATH: `${bin}:/usr/bin:/bin`, HOME: home, NO_COLOR: '1', CURL_CA_BUNDLE: caFile }
  const enter = [`--net=/run/netns/${dataHost.namespace}`, 'unshare', '--mount', 'sh', '-c', ON_NODE, 'sh']
  return (command: string): Promise<Finished> =>
    run('nsenter', [...enter, dataHost.dataDirectory, home, command], { timeoutMs: WITHIN_MS, env })
}

/** Where a page shows no output, only the exit code counts. */
const isAsShown = ({ output }: PageCommand, { code, stdout }: Finished): boolean =>
  code === 0 && (output.length === 0 || matchesOutput(output, stdout))

const runPage = async (page: string, environment: Environment): Promise<void> => {
  const commands = parseCommands(readFileSync(join(ROOT, page), 'utf8')).filter(
    ({ heading }) => page !== 'README.md' || heading === CLIENTS_HEADING,
  )
  assert.ok(commands.length > 0, `${page} has commands`)
  const shell = openShell(page, environment)
  for (const shown of commands) {
    let seen = ''
    const attempt = async (): Promise<true | null> => {
      const done = await shell(shown.command)
      seen = `${page}:${shown.line}: ${shown.command} exited with ${done.code}:\n${done.stdout}${done.stderr}`
      return isAsShown(shown, done) || null
    }
    if (POLLED.test(shown.command))
      await until('the output on the page', WITHIN_MS, attempt, () => seen, POLL_MS)
    else assert.ok(await attempt(), seen)
  }
}

/** Runs all pages concurrently. Each promise resolves to its page's failure, or to null. */
export const startPages = (environment: Environment): ReadonlyMap<string, Promise<Error | null>> => {
  const prepared = prepare(environment)
  const findFailure = (page: string): Promise<Error | null> =>
    prepared
      .then(() => runPage(page, environment))
      .then(
        () => null,
        (error: Error) => error,
      )
  return new Map(PAGES_RUN.map(page => [page, findFailure(page)]))
}
