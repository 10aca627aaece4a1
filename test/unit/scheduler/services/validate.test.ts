/** Validation of workload services, service objects and sleeping workloads. */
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

const formatProblems = (problems: ReturnType<typeof validateSpec>): readonly string[] =>
  problems.map(({ path, message }) => `${path}: ${message}`)
const workloadProblems = (service: ServiceSpec, facts: Partial<WorkloadSpec> = {}): readonly string[] =>
  formatProblems(validateSpec({ ...spec({}, { ports: [http, dns] }), service, ...facts }))
const objectProblems = (service: Partial<Service>): readonly string[] =>
  formatProblems(validateObject({ type: 'service', name: 'web', ...service } as ObjectSpec))

test('a service with every field set is valid', () => {
  const ports = [port(), port({ name: 'b', port: 53, targetPort: 'dns', protocol: 'udp', nodePort: null })]
  const service = { ports, address: '10.84.3.4', sessionAffinityMs: 60_000, localOnly: true } as const
  assert.equal(workloadProblems({ ...service, balance: 'least-connections' }, { sleepAfterMs: 60_000 }), [])
  const externalEndpoints = [{ address: '192.168.1.9', port: 5_432 }]
  assert.equal(objectProblems({ ...service, externalEndpoints, publishNotReady: true }), [])
  assert.equal(objectProblems({ externalName: 'db.example.com' }), [])
})

test('a target port is a number, or names a port of the pod with its protocol', () => {
  assert.equal(workloadProblems({ ports: [port({ targetPort: 'admin' })] }), [
    'service.ports[0].targetPort: the pod has no port "admin": it has http, dns',
  ])
  assert.equal(workloadProblems({ ports: [port({ targetPort: 'dns' })] }), [
    'service.ports[0].targetPort: port dns of the pod is for udp, not tcp',
  ])
  assert.equal(workloadProblems({ ports: [port({ targetPort: 9_999 })] }), [])
  assert.equal(
    objectProblems({ ports: [port({ targetPort: 'admin' })] }),
    [],
    'pods of other workloads may have it',
  )
})

test('ports are unique within a service, and a node port cannot also be a host port of the pod', () => {
  const ports = [
    port({ nodePort: 90 }),
    port({ nodePort: 90 }),
    port({ name: 'b', port: 0, nodePort: 8_000 }),
  ]
  assert.equal(workloadProblems({ ports }), [
    'service.ports[1].name: another port is named "web"',
    'service.ports[1].port: port 80/tcp is declared twice',
    'service.ports[1].nodePort: port 90/tcp of the nodes is declared twice',
    'service.ports[2].port: must be an integer from 1 to 65535',
    'service.ports[2].nodePort: 8000 is a host port of the pod: leave that out, because all nodes have this one',
  ])
})

test('the address, session affinity and PROXY protocol are validated', () => {
  const ports = [port({ targetPort: 'dns', protocol: 'udp' })]
  assert.equal(workloadProblems({ ports, address: 'any', sessionAffinityMs: -1, sendsProxyHeader: true }), [
    'service.ports[0].protocol: only TCP connections can begin with the PROXY protocol',
    'service.address: "any" is neither an IPv4 address nor none',
    'service.sessionAffinityMs: must be an integer from 0 to 86400000',
  ])
})

test('only a service that a connection can wake may sleep', () => {
  const ports = [port()]
  assert.equal(workloadProblems({ ports }, { sleepAfterMs: 5, kind: 'global' }), [
    'sleepAfterMs: must be an integer from 1000 to 31536000000',
    'sleepAfterMs: only a workload of kind service can sleep, not a global one',
  ])
  assert.equal(workloadProblems({}, { sleepAfterMs: 5_000 }), [
    'sleepAfterMs: needs a port in service.ports: a connection to it wakes the pods',
  ])
  assert.equal(workloadProblems({ ports, address: 'none' }, { sleepAfterMs: 5_000 }), [
    'service.address: a workload that sleeps needs one: a connection to it wakes the pods',
  ])
  const published = { ports: [port({ nodePort: null })], address: 'none' }
  assert.equal(workloadProblems(published, { sleepAfterMs: 5_000 }), [])
})

test('externalName excludes other addresses, and external endpoints must be routable IPv4 addresses', () => {
  const externalEndpoints = [
    { address: '169.254.1.1', port: 80 },
    { address: 'db.example', port: 0 },
  ]
  assert.equal(objectProblems({ externalName: '1.2.3.4', address: 'none', externalEndpoints }), [
    'externalEndpoints[0].address: 169.254.1.1 is not a routable unicast address',
    'externalEndpoints[1].address: "db.example" is not a valid IPv4 address',
    'externalEndpoints[1].port: must be an integer from 1 to 65535',
    'externalName: "1.2.3.4" is not a valid host name',
    'externalName: a service that is an alias of a host has neither a selector nor other addresses',
    'externalName: a service that is an alias of a host has neither an address nor ports of the nodes',
  ])
})

test('a loopback endpoint requires a single-machine cluster', () => {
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
