/** End-to-end tests for the HEALTHCHECK and EXPOSE instructions of an image, from the CLI to the responses of sites. */
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { buildImage } from '../contract/runtime/image-config.ts'
import type { DockerEngine } from '../harness/docker-engine.ts'
import type { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'
import type { DockerClient } from './docker-client.ts'

type World = { readonly engine: DockerEngine; readonly cluster: LocalCluster; readonly client: DockerClient }

const SEEN_WITHIN_MS = 60_000
const SERVE =
  'CMD ["sh", "-c", "trap exit TERM; echo ok > /tmp/index.html; httpd -p 3000 -h /tmp; sleep 1000 & wait"]'
/** A health check that passes only if it runs in the image's SHELL. */
const CHECK = [
  'SHELL ["/bin/env", "OWN=1", "sh", "-c"]',
  'HEALTHCHECK --interval=1s CMD test "$OWN" && wget -qO- http://127.0.0.1:3000/',
]

const fetchPage = (address: string, host: string): Promise<string> =>
  new Promise(resolve => {
    const outgoing = request({ host: address, port: 80, headers: { host }, agent: false }, response =>
      resolve(text(response)),
    )
    outgoing.on('error', ({ message }) => resolve(message)).end()
  })

export const imageSettingTests = (test: Test, world: () => World): void => {
  const tutti = async (...args: readonly string[]): Promise<string> => {
    const { cluster } = world()
    const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args)
    assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
    return stdout + stderr
  }

  test('a site without a port routes to the only exposed port, once the image’s health check passes', async () => {
    const { engine, cluster } = world()
    const image = buildImage(engine, '127.0.0.1:5000/exposed', 'EXPOSE 3000', ...CHECK, SERVE)
    await tutti('config', 'create', 'site-authority', '--from-literal', 'directory=off')
    const [site, label] = await Promise.all([
      tutti('run', '--name', 'site', '--site', 'site.example.test', image),
      tutti('run', '--name', 'label', '--label', 'tutti.sites=label.example.test', '--no-healthcheck', image),
    ])
    assert.match(site, '1/1 healthy')
    assert.match(label, '1/1 running')
    assert.not.match(site, 'warning')
    for (const { address } of cluster.nodes)
      for (const host of ['site.example.test', 'label.example.test'])
        await until(`${host} to respond on ${address}`, SEEN_WITHIN_MS, async () =>
          (await fetchPage(address, host)) === 'ok\n' ? true : null,
        )
    await Promise.all([tutti('rm', 'site'), tutti('rm', 'label')])
  })

  test('a site whose port refuses connections is reported, with the ports of the image', async () => {
    const image = buildImage(world().engine, '127.0.0.1:5000/several', 'EXPOSE 3000 9000', SERVE)
    const output = await tutti('run', '--name', 'several', '--site', 'several.example.test', image)
    assert.match(output, 'its image exposes 3000, 9000, so the site uses port 80')
    assert.match(output, 'does not respond: port 80 of the pods refuses connections')
    assert.match(await tutti('sites', '-o', 'json'), 'port 80 of the pods refuses connections')
    await tutti('rm', 'several')
  })

  test('containers and Swarm services run the image’s HEALTHCHECK in the image’s SHELL', async () => {
    const { cluster, client } = world()
    const [ash, image] = [cluster.node(0), '127.0.0.1:5000/exposed']
    await client.ok(ash, 'run', '--detach', '--name', 'plain', image)
    await client.ok(ash, 'service', 'create', '--detach', '--name', 'checked', image)
    await until('both to be healthy', SEEN_WITHIN_MS, async () => {
      const names = await client.ok(ash, 'ps', '--filter', 'health=healthy', '--format', '{{.Names}}')
      return /plain/.test(names) && /checked/.test(names) ? true : null
    })
    await Promise.all([client.ok(ash, 'rm', '--force', 'plain'), client.ok(ash, 'service', 'rm', 'checked')])
  })
}
