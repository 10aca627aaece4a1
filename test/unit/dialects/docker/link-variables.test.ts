/** The environment variables that `docker run --link` injects. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { linkVariables, variablesOfLink } from '../../../../node/dialects/docker/containers/link-variables.ts'
import type { State, Workload } from '../../../../scheduler/index.ts'

const exposed = (...ports: readonly string[]) =>
  ports.map(text => {
    const [port = '', protocol = 'tcp'] = text.split('/')
    return { container: Number(port), protocol }
  })
const linked = { by: 'web', alias: 'data-base', address: '10.80.1.5', ports: exposed('5432'), env: {} }

test('a link injects the address, ports, name and environment of the linked container', () => {
  const env = { MODE: 'fast', PATH: '/bin', HOME: '/root' }
  assert.equal(Object.fromEntries(variablesOfLink({ ...linked, env })), {
    DATA_BASE_PORT: 'tcp://10.80.1.5:5432',
    DATA_BASE_PORT_5432_TCP: 'tcp://10.80.1.5:5432',
    DATA_BASE_PORT_5432_TCP_ADDR: '10.80.1.5',
    DATA_BASE_PORT_5432_TCP_PORT: '5432',
    DATA_BASE_PORT_5432_TCP_PROTO: 'tcp',
    DATA_BASE_NAME: '/web/data-base',
    DATA_BASE_ENV_MODE: 'fast',
  })
})

test('the default port is the lowest, and consecutive ports form a range', () => {
  const found = new Map(variablesOfLink({ ...linked, ports: exposed('81', '80/udp', '80', '9000') }))
  assert.is(found.get('DATA_BASE_PORT'), 'tcp://10.80.1.5:80')
  assert.is(found.get('DATA_BASE_PORT_80_UDP_PROTO'), 'udp')
  const range = new Map(variablesOfLink({ ...linked, ports: exposed('82', '80', '81', '9000') }))
  assert.equal(
    [...range].filter(([name]) => /_(START|END)$/.test(name)),
    [
      ['DATA_BASE_PORT_80_TCP_START', 'tcp://10.80.1.5:80'],
      ['DATA_BASE_PORT_80_TCP_PORT_START', '80'],
      ['DATA_BASE_PORT_80_TCP_END', 'tcp://10.80.1.5:82'],
      ['DATA_BASE_PORT_80_TCP_PORT_END', '82'],
    ],
  )
})

test('a link to a container without ports injects only its name', () => {
  assert.equal(variablesOfLink({ ...linked, ports: exposed('0') }), [['DATA_BASE_NAME', '/web/data-base']])
})

const plain = (name: string, pod: object = {}): Workload =>
  ({
    generation: 1,
    past: [],
    spec: {
      name,
      pod: { keepContainers: true, containers: [{ ports: exposed('5432'), env: {} }], ...pod },
    },
  }) as never

const stateWith = (web: Workload, address: string | undefined): State => {
  const pod = { id: 'p1', workload: 'shop/db', generation: 1, state: 'running', address }
  return {
    workloads: new Map([web, plain('shop/db')].map(row => [row.spec.name, row])),
    pods: new Map([['p1', pod]]),
    podsByWorkload: new Map([['shop/db', new Set(['p1'])]]),
  } as never
}

test('link variables are injected only on the default bridge, and only if the target has an address', () => {
  const aliases = { hostAliases: { db: 'db', other: '10.0.0.1' } }
  const variablesFor = (pod: object, address: string | undefined = '10.80.1.5'): readonly string[] => {
    const web = plain('shop/web', pod)
    const source = { pod: { workload: 'shop/web' }, template: web.spec.pod } as never
    return Object.keys(linkVariables(source, null, stateWith(web, address)))
  }
  assert.ok(variablesFor(aliases).includes('DB_PORT_5432_TCP_ADDR'))
  assert.equal(variablesFor({ ...aliases, networks: [{ name: 'front', aliases: [] }] }), [])
  assert.equal(variablesFor({ hostAliases: { other: '10.0.0.1' } }), [])
  const [web] = [plain('shop/web', aliases)]
  const source = { pod: { workload: 'shop/web' }, template: web!.spec.pod } as never
  assert.equal(linkVariables(source, null, stateWith(web!, undefined)), {})
})

test.run()
