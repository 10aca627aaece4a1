/** Addresses and published ports as Docker's clients see them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inspectionOf } from '../../../../node/dialects/docker/containers/view-inspect.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { serviceOf } from '../../../../node/dialects/docker/swarm/services/view-services.ts'
import { NETWORK_DEFAULT } from '../../../../scheduler/index.ts'
import { container } from '../../scheduler/fixtures.ts'
import { clientOf, DockerWorld, UNSCOPED } from './world.ts'

test("docker inspect shows a pod's IP address and a service's published port", () => {
  const world = new DockerWorld().init('ash')
  world.ok({ type: 'cluster/SetNetwork', network: NETWORK_DEFAULT })
  const port = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const
  const open = { name: 'http', port: 80, targetPort: 80, protocol: 'tcp', nodePort: 8080 } as const
  world.apply({
    pod: { labels: {}, containers: [container({ image: 'nginx', ports: [port] })] },
    service: { ports: [open] },
  })
  world.step()
  world.report(world.slot('web.1'), { state: 'running', address: '10.80.1.2' })
  const web = findContainer(world.state, 'web.1', UNSCOPED)
  const { NetworkSettings } = inspectionOf(world.state, web, clientOf('1.51')) as {
    readonly NetworkSettings: {
      readonly IPAddress: string
      readonly Gateway: string
      readonly Networks: object
    }
  }
  assert.equal([NetworkSettings.IPAddress, NetworkSettings.Gateway], ['10.80.1.2', '10.80.1.1'])
  assert.equal(Object.keys(NetworkSettings.Networks), ['bridge'])
  const { Endpoint } = serviceOf(world.state, world.state.workloads.get('web')!) as {
    readonly Endpoint: { readonly Spec: { readonly Mode: string }; readonly Ports: readonly object[] }
  }
  assert.is(Endpoint.Spec.Mode, 'vip')
  assert.equal(Endpoint.Ports[0], {
    Name: 'http',
    Protocol: 'tcp',
    TargetPort: 80,
    PublishMode: 'ingress',
    PublishedPort: 8080,
  })
})

test.run()
