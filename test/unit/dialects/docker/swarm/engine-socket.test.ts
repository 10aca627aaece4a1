/** A service that mounts Docker's socket. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { SERVICES } from '../../../../../node/dialects/docker/swarm/services/translation.ts'

const SOCKET = '/var/run/docker.sock'
const Mounts = [{ Type: 'bind', Source: SOCKET, Target: SOCKET }]
const serviceIn = (Mode: JsonMap): JsonMap => ({
  Name: 'proxy',
  Mode,
  TaskTemplate: { ContainerSpec: { Image: 'traefik', Mounts } },
})

for (const [mode, path] of [
  [{ Replicated: { Replicas: 1 } }, '/run/tutti.sock'],
  [{ Global: {} }, SOCKET],
] as const)
  test(`${Object.keys(mode)}: Docker's socket maps to ${path}, and is returned as sent`, () => {
    const spec = SERVICES.read(serviceIn(mode), null)
    assert.equal(spec.pod.containers[0]?.mounts?.[0]?.source, { hostPath: path })
    assert.match(JSON.stringify(SERVICES.write(spec)), `"Source":"${SOCKET}"`)
  })

test.run()
