/**
 * A multi-tier application and a Helm chart on three hosts: they are reachable through every host, and are deleted
 * completely.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Browser, chromium } from 'playwright-core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LabCluster } from '../../chaos/cluster.ts'
import { CHROMIUM, HELM } from '../../harness/prerequisites/catalog.ts'
import { needKubectl } from '../../harness/prerequisites/clients.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { LAUNCHER } from '../../harness/program/launcher.ts'
import { type Finished, run, until } from '../../harness/run-command.ts'

const COMMAND_WITHIN_MS = 60_000
const PAGE_WITHIN_MS = 30_000
const FILE = fileURLToPath(new URL('guestbook.yaml', import.meta.url))
const NODE_PORT = 30_080

need(CHROMIUM)
const { path: program } = needKubectl()
let cluster: LabCluster
let kubeconfig = ''

/** Runs a command on the first host, because each node serves only clients on its own machine. */
const onHost = (argv: readonly string[]): Promise<Finished> => {
  const [host] = cluster.lab.hosts
  const env = {
    PATH: process.env.PATH ?? '',
    HOME: host!.directory,
    KUBECONFIG: kubeconfig,
    TUTTI_CONNECT: `unix:${join(host!.dataDirectory, 'tutti.sock')}`,
  }
  return run('nsenter', [`--net=/run/netns/${host!.namespace}`, ...argv], {
    timeoutMs: COMMAND_WITHIN_MS,
    env,
  })
}

const kubectl = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await onHost([program, ...args])
  assert.is(code, 0, `kubectl ${args.join(' ')} fails: ${stderr}`)
  return stdout.trimEnd()
}

test.before(async () => {
  cluster = await LabCluster.found(3)
  const [host] = cluster.lab.hosts
  kubeconfig = join(host!.directory, 'kubeconfig')
  const { code, stdout, stderr } = await onHost([process.execPath, LAUNCHER, 'kubeconfig', '--print'])
  assert.is(code, 0, stderr)
  writeFileSync(kubeconfig, stdout, { mode: 0o600 })
})

test.after(async () => {
  rmSync(kubeconfig, { force: true })
  await cluster?.close()
})

/** Waits until the front end serves a matching page through the node port of this host. */
const awaitPage = async (position: number, page: RegExp, entry = ''): Promise<void> => {
  const url = `http://${cluster.lab.hosts[position]!.address}:${NODE_PORT}/cgi-bin/book${entry && `?${entry}`}`
  let seen: Finished | null = null
  await until(
    `${url} to show ${page}`,
    PAGE_WITHIN_MS,
    async () => {
      seen = await onHost(['timeout', '8', 'busybox', 'wget', '-qO-', url])
      return page.test(seen.stdout) ? true : null
    },
    () => JSON.stringify(seen),
  )
}

test('the guestbook works through every host, and keeps its entries when the store is replaced', async () => {
  await kubectl('apply', '--filename', FILE)
  for (const name of ['store-leader', 'store-follower', 'guestbook'])
    await kubectl('rollout', 'status', `deployment/${name}`, '--timeout=50s')
  await awaitPage(0, /<h1>Guests of the house/, 'name=ada')
  for (const position of [1, 2]) await awaitPage(position, /<li>ada\n/)
  await kubectl('rollout', 'restart', 'deployment/store-leader')
  await kubectl('rollout', 'status', 'deployment/store-leader', '--timeout=50s')
  await awaitPage(1, /<li>ada\n(?:.*\n)*<li>grace\n/, 'name=grace')
})

/** Launches the browser in a host's network namespace, because this machine cannot reach the host's ports. */
const browserOn = async (position: number): Promise<Browser> => {
  const { namespace, directory } = cluster.lab.hosts[position]!
  const executablePath = join(directory, 'chromium')
  const line = `exec nsenter --net=/run/netns/${namespace} chromium "$@"`
  writeFileSync(executablePath, `#!/bin/sh\n${line}\n`, { mode: 0o755 })
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] })
}

test('a user signs the guestbook in a browser', async () => {
  const browser = await browserOn(2)
  try {
    const page = await browser.newPage()
    page.setDefaultTimeout(PAGE_WITHIN_MS)
    await page.goto(`http://${cluster.lab.hosts[2]!.address}:${NODE_PORT}/cgi-bin/book`)
    await page.getByLabel('Your name').fill('edith')
    await page.getByRole('button', { name: 'Sign' }).click()
    await until('the name to appear in the guestbook', PAGE_WITHIN_MS, async () => {
      await page.goto(page.url().replace(/\?.*/, ''))
      return (await page.getByRole('listitem').filter({ hasText: 'edith' }).count()) === 1 ? true : null
    })
  } finally {
    await browser.close()
  }
})

test('kubectl delete removes all objects of the application, including its volume claim', async () => {
  await kubectl('delete', '--filename', FILE, '--timeout=50s')
  const left = await kubectl('get', 'services,deployments,configmaps,secrets,pvc', '--output=name')
  assert.is(left, 'service/kubernetes\nconfigmap/kube-root-ca.crt', 'only the built-in objects remain')
})

test('helm installs, upgrades, rolls back and uninstalls a chart whose pods do not run as root', async () => {
  const helm = need(HELM)
  const chart = fileURLToPath(new URL('store', import.meta.url))
  const runHelm = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await onHost([helm, ...args, '--wait', '--timeout=50s'])
    assert.is(code, 0, `helm ${args.join(' ')} fails: ${stderr}`)
    return stdout
  }
  assert.match(await runHelm('install', 'store', chart), 'STATUS: deployed')
  assert.match(await runHelm('upgrade', 'store', chart, '--set=replicas=3'), 'REVISION: 2')
  for (const slot of [0, 2]) {
    const url = `http://store-${slot}.store:8080/name`
    // The node of store-1 may learn later than Helm that a pod is ready.
    const name = await until(`${url} to respond`, PAGE_WITHIN_MS, async () => {
      const { code, stdout } = await onHost([program, 'exec', 'store-1', '--', 'wget', '-qO-', url])
      return code === 0 ? stdout.trimEnd() : null
    })
    assert.is(name, `store-${slot}`)
  }
  await runHelm('rollback', 'store', '1')
  assert.is(await kubectl('get', 'statefulset', 'store', '--output=jsonpath={.spec.replicas}'), '2')
  await runHelm('uninstall', 'store')
  await kubectl('wait', '--for=delete', 'pod', '--all', '--timeout=50s')
  assert.is(await kubectl('get', 'statefulsets,pods', '--output=name'), '')
})

test.run()
