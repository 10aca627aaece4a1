/** What the service of a workload, a service object and a sleeping workload must satisfy. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ObjectSpec,
  type Service,
  type ServicePort,
  type ServiceSpec,
  validateSpec,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { validateObject } from '../../../../scheduler/validate/object.ts'
import { spec, World } from '../fixtures.ts'

const port = (facts: Partial<ServicePort> = {}): ServicePort => ({
  name: 'web',
  port: 80,
  targetPort: 'http',
  protocol: 'tcp',
  ...facts,
})
const http = { name: 'http', container: 80, host: 8_000, protocol: 'tcp' } as const
const dns = { name: 'dns', container: 53, host: null, protocol: 'udp' } as const

const textsOf = (problems: ReturnType<typeof validateSpec>): readonly string[] =>
  problems.map(({ path, message }) => `${path}: ${message}`)
const ofWorkload = (service: ServiceSpec, facts: Partial<WorkloadSpec> = {}): readonly string[] =>
  textsOf(validateSpec({ ...spec({}, { ports: [http, dns] }), service, ...facts }))
const ofObject = (service: Partial<Service>): readonly string[] =>
  textsOf(validateObject({ type: 'service', name: 'web', ...service } as ObjectSpec))

test('all fields together are taken', () => {
  const ports = [port(), port({ name: 'b', port: 53, targetPort: 'dns', protocol: 'udp', nodePort: null })]
  const service = { ports, address: '10.84.3.4', sessionAffinityMs: 60_000, localOnly: true } as const
  assert.equal(ofWorkload({ ...service, balance: 'least-connections' }, { sleepAfterMs: 60_000 }), [])
  const externalEndpoints = [{ address: '192.168.1.9', port: 5_432 }]
  assert.equal(ofObject({ ...service, externalEndpoints, publishNotReady: true }), [])
  assert.equal(ofObject({ externalName: 'db.example.com' }), [])
})

test('a target port is a number, or names a port of the pod with its protocol', () => {
  assert.equal(ofWorkload({ ports: [port({ targetPort: 'admin' })] }), [
    'service.ports[0].targetPort: the pod has no port "admin": it has http, dns',
  ])
  assert.equal(ofWorkload({ ports: [port({ targetPort: 'dns' })] }), [
    'service.ports[0].targetPort: port dns of the pod is for udp, not tcp',
  ])
  assert.equal(ofWorkload({ ports: [port({ targetPort: 9_999 })] }), [])
  assert.equal(
    ofObject({ ports: [port({ targetPort: 'admin' })] }),
    [],
    'pods of other workloads may have it',
  )
})

test('ports are unique within the service, and one of the nodes is none of the pod', () => {
  const ports = [
    port({ nodePort: 90 }),
    port({ nodePort: 90 }),
    port({ name: 'b', port: 0, nodePort: 8_000 }),
  ]
  assert.equal(ofWorkload({ ports }), [
    'service.ports[1].name: another port is named "web"',
    'service.ports[1].port: port 80/tcp is declared twice',
    'service.ports[1].nodePort: port 90/tcp of the nodes is declared twice',
    'service.ports[2].port: must be an integer from 1 to 65535',
    'service.ports[2].nodePort: 8000 is a host port of the pod: leave that out, because all nodes have this one',
  ])
})

test('an address, a time and a protocol are what they must be', () => {
  const ports = [port({ targetPort: 'dns', protocol: 'udp' })]
  assert.equal(ofWorkload({ ports, address: 'any', sessionAffinityMs: -1, sendsProxyHeader: true }), [
    'service.ports[0].protocol: only TCP connections can begin with the PROXY protocol',
    'service.address: "any" is neither an IPv4 address nor none',
    'service.sessionAffinityMs: must be an integer from 0 to 86400000',
  ])
})

test('only a service that a connection can reach sleeps', () => {
  const ports = [port()]
  assert.equal(ofWorkload({ ports }, { sleepAfterMs: 5, kind: 'global' }), [
    'sleepAfterMs: must be an integer from 1000 to 31536000000',
    'sleepAfterMs: only a workload of kind service can sleep, not a global one',
  ])
  assert.equal(ofWorkload({}, { sleepAfterMs: 5_000 }), [
    'sleepAfterMs: needs a port in service.ports: a connection to it wakes the pods',
  ])
  assert.equal(ofWorkload({ ports, address: 'none' }, { sleepAfterMs: 5_000 }), [
    'service.address: a workload that sleeps needs one: a connection to it wakes the pods',
  ])
  const published = { ports: [port({ nodePort: null })], address: 'none' }
  assert.equal(ofWorkload(published, { sleepAfterMs: 5_000 }), [])
})

test('an alias of a host is nothing else, and addresses outside belong to one machine', () => {
  const externalEndpoints = [
    { address: '169.254.1.1', port: 80 },
    { address: 'db.example', port: 0 },
  ]
  assert.equal(ofObject({ externalName: '1.2.3.4', address: 'none', externalEndpoints }), [
    'externalEndpoints[0].address: 169.254.1.1 is not a routable unicast address',
    'externalEndpoints[1].address: "db.example" is not a valid IPv4 address',
    'externalEndpoints[1].port: must be an integer from 1 to 65535',
    'externalName: "1.2.3.4" is not a valid host name',
    'externalName: a service that is an alias of a host has neither a selector nor other addresses',
    'externalName: a service that is an alias of a host has neither an address nor ports of the nodes',
  ])
})

test('an endpoint on loopback needs a cluster on one machine', () => {
  const act = {
    type: 'object/Put',
    spec: { type: 'service', name: 'db', externalEndpoints: [{ address: '127.0.0.1', port: 5_432 }] },
    checkIndex: null,
  } as const
  new World().init('ash').refused(act, 'E_INVALID')
  const demo = new World()
  demo.facts = { address: '127.0.0.2' }
  demo.init('ash').ok(act)
})

test.run()
