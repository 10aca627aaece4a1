/** What the Docker runtime reads from an image's configuration. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type DockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { withSandbox } from '../runtime-pods.ts'
import { eventually, freePort, portNamed, responds } from '../runtime-ports.ts'
import { prepared, type RuntimeSuite } from '../runtime-suite.ts'

/** Builds an image from the test image and the given Dockerfile lines. */
export const buildImage = (engine: DockerEngine, name: string, ...lines: readonly string[]): string => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-image-'))
  try {
    writeFileSync(join(folder, 'Dockerfile'), [`FROM ${TEST_IMAGE}`, ...lines].join('\n'))
    engine.docker('build', '--quiet', '--tag', name, folder)
    return name
  } finally {
    rmSync(folder, { recursive: true })
  }
}

export const imageConfigStories = (story: RuntimeSuite, engine: () => DockerEngine): void => {
  story(
    'a host port maps to the image’s only TCP port, and only the node runs the image’s health check',
    async ({ runtime, make }) => {
      const lines = [
        'EXPOSE 3000 53/udp',
        'SHELL ["/bin/ash", "-ec"]',
        'HEALTHCHECK --interval=2s --retries=5 CMD test -e /',
      ]
      const image = buildImage(engine(), 'configured', ...lines)
      const host = await freePort()
      const plain = withSandbox(
        make(['sh', '-c', 'exec httpd -f -p $PORT -h /'], { image }, [portNamed(host, 80)]),
      )
      const run = { ...plain, pod: { ...plain.pod, takesImagePort: true as const } }
      const state = await runtime.start(await prepared(runtime, run))
      const times = { intervalMs: 2_000, timeoutMs: 0, startPeriodMs: 0, startIntervalMs: 0, threshold: 5 }
      const health = { command: ['/bin/ash', '-ec', 'test -e /'], ...times }
      assert.equal(state.image, { health, exposedPorts: [3000] })
      assert.equal(state.probe.ports, { http: 3000 })
      await eventually('the published port to respond', () => responds('127.0.0.1', host))
      const listed = (await runtime.list()).find(({ key }) => key.pod === run.key.pod)
      assert.equal(listed?.image, state.image, 'the listing has the same image configuration')
      const own = engine().docker('inspect', '--format', '{{json .State.Health}}', state.runtimeId)
      assert.is(own.trim(), 'null', 'the engine does not run the health check')
      await runtime.remove(run.key)
      await runtime.closePod(run.key)
    },
  )
}
