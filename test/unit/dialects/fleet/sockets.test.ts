/** Socket activation as systemd.socket(5) and systemd.exec(5) describe it, with our own examples. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseUnit, translateUnits } from '../../../../node/dialects/fleet/units/files.ts'
import { parseUnitName } from '../../../../node/dialects/fleet/units/syntax/names.ts'
import type { ContainerSpec } from '../../../../scheduler/index.ts'

const triggered = (...units: Parameters<typeof translateUnits>) => translateUnits(...units).spec

const specOf = (socket: string, service: string, name = 'greet.service') =>
  triggered(parseUnit(parseUnitName(name), `[Service]\n${service}`), [
    parseUnit(parseUnitName('greet.socket'), `[Socket]\n${socket}`),
  ])
const containerOf = (socket: string, service = 'ExecStart=/usr/bin/greet', name?: string): ContainerSpec =>
  specOf(socket, service, name).pod.containers[0]!

test('a socket with Accept=yes starts the template unit of the same name', () => {
  const socket = parseUnit(parseUnitName('greet.socket'), '[Socket]\nListenStream=7001\nAccept=yes')
  assert.is(socket.starts, 'greet@.service')
  const { name, kind, restart, pod } = specOf(
    'ListenStream=7001\nAccept=yes',
    'Type=oneshot\nExecStart=/usr/bin/greet',
    'greet@.service',
  )
  assert.equal([name, kind, restart.policy], ['greet', 'service', 'always'])
  const [{ startsForEachConnection, startsOnConnection, connectionsMax }] = pod.containers as [ContainerSpec]
  assert.equal([startsForEachConnection, startsOnConnection, connectionsMax], [true, undefined, undefined])
})

test('a per-connection template cannot use %i, but can use connection variables', () => {
  const accept = 'ListenStream=7001\nAccept=yes'
  assert.throws(
    () => containerOf(accept, 'ExecStart=/usr/bin/greet 100%% %i', 'greet@.service'),
    /greet@\.service uses %i/,
  )
  const { command } = containerOf(accept, `ExecStart=/usr/bin/greet %%i \${REMOTE_ADDR}`, 'greet@.service')
  assert.equal(command, ['/bin/sh', '-c', `exec /usr/bin/greet %i "\${REMOTE_ADDR}"`])
})

const STREAMS = [
  ['', undefined],
  ['StandardInput=null', undefined],
  ['StandardInput=socket', ['stdin', 'stdout', 'stderr']],
  ['StandardInput=socket\nStandardError=journal', ['stdin', 'stdout']],
  ['StandardInput=socket\nStandardOutput=null', ['stdin']],
  ['StandardOutput=socket\nStandardError=inherit', ['stdout', 'stderr']],
] as const

for (const [text, streams] of STREAMS)
  test(`a service with ${text.replace('\n', ' and ') || 'no such line'} has ${streams?.join(', ') ?? 'no stream'} on its socket`, () => {
    const { socketStreams } = containerOf('ListenStream=7001', `ExecStart=/usr/bin/greet\n${text}`)
    assert.equal(socketStreams, streams)
  })

test('connection limits come from the socket unit', () => {
  const { connectionsMax, connectionsMaxPerSource } = containerOf(
    'ListenStream=7001\nAccept=yes\nMaxConnections=8\nMaxConnectionsPerSource=2',
  )
  assert.equal([connectionsMax, connectionsMaxPerSource], [8, 2])
})

/** Returns the ports and socket files that the service's command gets. */
const listening = (...sockets: readonly string[]) => {
  const service = parseUnit(parseUnitName('greet.service'), '[Service]\nExecStart=/usr/bin/greet')
  const units = sockets.map((text, at) => parseUnit(parseUnitName(`greet-${at}.socket`), `[Socket]\n${text}`))
  const { ports, socketFiles = {}, socketActivation } = triggered(service, units).pod.containers[0]!
  return [socketActivation, ports.map(({ host, protocol }) => `${host}/${protocol}`), socketFiles]
}

test('a service can listen on datagram sockets, and on socket files with their permissions', () => {
  assert.equal(listening('ListenDatagram=7001\nListenStream=7001'), ['all', ['7001/udp', '7001/tcp'], {}])
  assert.equal(
    listening(
      'ListenStream=%t/greet.sock\nSocketMode=0660\nDirectoryMode=750\nSocketUser=www\nSocketGroup=adm\nRemoveOnStop=yes',
    ),
    [
      true,
      [],
      {
        '/run/greet.sock': {
          mode: 0o660,
          directoryMode: 0o750,
          user: 'www',
          group: 'adm',
          removeOnStop: true,
        },
      },
    ],
  )
  assert.equal(listening('ListenDatagram=/run/a\nListenFIFO=/run/b\nListenSequentialPacket=@c'), [
    true,
    [],
    { '/run/a': { type: 'datagram' }, '/run/b': { type: 'fifo' }, '@c': { type: 'packet' } },
  ])
})

test('sockets keep the order of their lines, and an empty assignment resets the list', () => {
  assert.equal(listening('ListenStream=/run/a\nListenStream=7001\nListenStream=/run/b'), [
    true,
    ['7001/tcp'],
    { '/run/a': { position: 0 }, '/run/b': {} },
  ])
  assert.equal(listening('ListenStream=7001\nListenDatagram=7002\nListenStream=\nListenStream=7003'), [
    true,
    ['7003/tcp'],
    {},
  ])
})

test('datagram sockets ignore Accept', () => {
  const text = '[Socket]\nListenDatagram=7001\nAccept=yes'
  assert.is(parseUnit(parseUnitName('greet.socket'), text).starts, 'greet.service')
  assert.is(containerOf('ListenDatagram=7001\nAccept=yes').startsForEachConnection, undefined)
})

const WRONG = [
  [['ListenSequentialPacket=7001'], /must be a file/],
  [['ListenStream=run/greet'], /must be a path, a port or ADDRESS:PORT/],
  [['ListenStream=/run/a\nSocketMode=rw'], /SocketMode must be octal/],
  [['ListenStream=/run/a\nListenDatagram=/run/a'], /same file, \/run\/a/],
  [['ListenStream=/run/a\nSocketMode=0600', 'ListenStream=/run/b'], /the same SocketMode/],
  [['ListenSpecial=/dev/input/event0'], /ListenSpecial is not supported/],
  [['ListenStream=7001\nListenNetlink=route'], /ListenNetlink is not supported: let the service/],
] as const

for (const [sockets, expected] of WRONG)
  test(`sockets with ${sockets.join(' and ').replaceAll('\n', ' and ')} are rejected`, () => {
    assert.throws(() => listening(...sockets), expected)
  })

test('the next connection restarts an exited service, regardless of Restart', () => {
  assert.is(specOf('ListenStream=7001', 'ExecStart=/usr/bin/greet\nRestart=no').restart.policy, 'always')
})

test.run()
