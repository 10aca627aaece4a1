/** Checks the properties that all translations share on fleet units, and the translation of single directives. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../../node/api/manifests/json.ts'
import { PATH_CONDITIONS } from '../../../../node/dialects/fleet/units/script/conditions.ts'
import { DIRECTORY_KINDS } from '../../../../node/dialects/fleet/units/script/setup.ts'
import { toDocument } from '../../../../node/dialects/fleet/units/syntax/document.ts'
import { readUnitFile } from '../../../../node/dialects/fleet/units/syntax/file.ts'
import { UNITS } from '../../../../node/dialects/fleet/units/translation.ts'
import { readCalendar } from '../../../../node/dialects/fleet/units/triggers/calendar.ts'
import { PROPERTIES } from '../../../contract/dialects/suite.ts'

const FILES = {
  'shop@1.service': `
[Unit]
Description=The shop
Requires=db.service
Wants=cache.service
BindsTo=queue.service
After=db.service cache.service queue.service docker.service

[Service]
ExecStartPre=-/usr/bin/docker rm -f shop
ExecStart=/usr/bin/docker run --name %p-%i -p 8080:80 -e WHERE=\${COREOS_PRIVATE_IPV4} -v /srv:/srv:ro -m 64m --cap-add NET_ADMIN shop:1 serve --name %i
ExecStop=/usr/bin/docker stop shop
Restart=always
RestartSec=5s
StartLimitBurst=10
TimeoutStopSec=20s

[X-Fleet]
Conflicts=shop@*.service
MachineMetadata="disk=ssd" "zone=a"
MachineMetadata=zone=b
MachineOf=db.service
`,
  'beat.service': `
[Service]
Type=oneshot
User=www
Group=web
WorkingDirectory=/srv
Environment=A=1 "B=two words"
EnvironmentFile=-/etc/beat
ExecStartPre=/bin/mkdir -p /srv/beat
ExecStart=/bin/sh -c "echo \${A} %H; sleep $$T"
ExecStartPost=/bin/touch /srv/beat/started
ExecStop=/bin/touch /srv/beat/stopped
ExecStopPost=/bin/rm -f /srv/beat/started
KillSignal=SIGINT
MemoryLimit=64M
MemoryMax=32M
CPUQuota=50%
LimitNOFILE=1024:2048
LimitNPROC=100
LimitCORE=infinity
LimitMEMLOCK=100
LimitSTACK=100
LimitFSIZE=100
LimitDATA=100
LimitCPU=100

[X-Fleet]
X-ConditionMachineID=a
X-ConditionMachineMetadata=a=b
X-ConditionMachineOf=db.service
X-Conflicts=other.service
MachineID=b
MachineBootID=c
`,
  'guarded.service': `
[Unit]
Requisite=db.service
After=db.service
${PATH_CONDITIONS.map(name => `${name}=/srv`).join('\n')}

[Service]
Type=oneshot
RemainAfterExit=yes
ExecCondition=/bin/check
ExecStart=/bin/register
ExecStop=/bin/unregister
SuccessExitStatus=TEMPFAIL
TimeoutStartSec=5s
SupplementaryGroups=adm
UMask=0077
NoNewPrivileges=yes
RuntimeDirectoryPreserve=yes
${DIRECTORY_KINDS.map(kind => `${kind}Directory=a\n${kind}DirectoryMode=0700`).join('\n')}
`,
  'everywhere.service': `
[Service]
ExecStart=/bin/agent
TimeoutSec=5s
MemoryLimit=8M

[X-Fleet]
Global=true
`,
}

const EXAMPLES: readonly Json[] = Object.entries(FILES).map(([name, text]) =>
  toDocument(name, 'launched', readUnitFile(text)),
)

const TRIGGERED: readonly Json[] = [
  {
    name: 'backup.service',
    sections: { Service: { ExecStart: ['/bin/backup'], MemoryMax: ['8M'] } },
    timer: { OnCalendar: ['Mon..Fri *-*-* 3:0/15:00 Europe/Berlin'], Persistent: ['true'] },
  },
  {
    name: 'poll.service',
    sections: { Service: { ExecStart: ['/bin/poll'] } },
    timer: { OnUnitActiveSec: ['5min'] },
  },
  {
    name: 'late@0.service',
    sections: { Service: { ExecStart: ['/bin/late'] } },
    timer: { OnBootSec: ['3min'], OnUnitInactiveSec: ['1h'] },
  },
  {
    name: 'late@1.service',
    sections: { Service: { ExecStart: ['/bin/late'] } },
    timer: { OnActiveSec: ['20s'], OnUnitActiveSec: ['5min'] },
  },
  {
    name: 'late@2.service',
    sections: { Service: { ExecStart: ['/bin/late'] } },
    timer: { OnStartupSec: ['20s'] },
  },
  {
    name: 'web.service',
    sections: { Service: { ExecStart: ['/bin/serve'] } },
    socket: { ListenStream: ['8080', '127.0.0.1:8081'] },
  },
  {
    name: 'echo.service',
    sections: {
      Service: {
        ExecStart: ['/bin/cat'],
        StandardInput: ['socket'],
        StandardOutput: ['journal'],
        StandardError: ['socket'],
      },
    },
    socket: { ListenStream: ['7'], Accept: ['yes'], MaxConnections: ['9'], MaxConnectionsPerSource: ['2'] },
  },
  {
    name: 'log.service',
    sections: { Service: { ExecStart: ['/bin/log'], NonBlocking: ['yes'] } },
    socket: {
      ListenStream: ['/run/log/stream', '8082'],
      ListenDatagram: ['514'],
      ListenSequentialPacket: ['@log'],
      ListenFIFO: ['/run/log/pipe'],
      order: ['ListenFIFO', 'ListenDatagram', 'ListenStream', 'ListenStream', 'ListenSequentialPacket'],
      SocketMode: ['0660'],
      DirectoryMode: ['0750'],
      SocketUser: ['log'],
      SocketGroup: ['adm'],
      RemoveOnStop: ['yes'],
    },
  },
]

/** Only container units, because other clients may remove the command, which a host command requires. */
const CONTAINERS = EXAMPLES.filter(example => JSON.stringify(example).includes('docker run'))

for (const { name, check } of PROPERTIES)
  test(name, () =>
    check({
      translation: UNITS,
      examples: /table|read understands/.test(name) ? [...EXAMPLES, ...TRIGGERED] : CONTAINERS,
    }),
  )

const containerOf = (text: string) =>
  UNITS.read(toDocument('a.service', 'launched', readUnitFile(`[Service]\n${text}`)), null).pod.containers[0]!

test('docker run becomes a container, but runs as a host command if the unit has other commands', () => {
  const around = 'ExecStartPre=-/usr/bin/docker rm a\nExecStart=/usr/bin/docker run --name a busybox ls\n'
  assert.is(containerOf(around).image, 'busybox')
  const { image, command } = containerOf(`${around}ExecStartPost=/usr/bin/announce a`)
  assert.is(image, null)
  assert.match(
    command[2]!,
    /docker rm a \|\| :\n.*\/usr\/bin\/docker run --name a busybox ls.*\/usr\/bin\/announce a/s,
  )
})

test('only docker pull, stop, kill and rm are dropped, and only from a unit that becomes a container', () => {
  const run = 'ExecStart=/usr/bin/docker run --name a busybox ls\n'
  for (const step of ['pull busybox', 'image pull busybox', 'kill a', 'container rm -f a', 'stop a'])
    assert.is(containerOf(`${run}ExecStartPre=/usr/bin/docker ${step}`).image, 'busybox', step)
  for (const step of ['run --rm busybox /bin/false', 'network create a', 'exec db migrate'])
    assert.match(
      containerOf(`${run}ExecStartPre=/usr/bin/docker ${step}`).command[2]!,
      `docker ${step} || exit`,
    )
  const inShell = 'ExecStart=/bin/sh -c "docker run --name a busybox"\nExecStartPre=-/usr/bin/docker rm a'
  assert.match(
    containerOf(`${inShell}\nExecStop=/usr/bin/docker stop a`).command[2]!,
    /docker rm a.*docker stop a/s,
  )
})

test("docker run -e NAME takes its value from the unit's environment", () => {
  const envOf = (text: string) =>
    containerOf(`ExecStart=/usr/bin/docker run -e A --env=B -eC busybox\n${text}`).env
  assert.equal(envOf('Environment=A=1 B=$x'), { A: '1', B: '$x' })
  assert.throws(() => envOf('Environment=A=1 B=2\nEnvironmentFile=/etc/a'), /variable C is not known/)
})

test('a long flag of docker run with a single dash is rejected', () => {
  for (const flags of ['-link a:b', '-name=a', '-expose 80', '-privileged', '-volumes-from a', '-rm'])
    assert.throws(() => containerOf(`ExecStart=/usr/bin/docker run ${flags} busybox`), /has no flag -\w\w/)
})

test("a signal that ExecStop sends to docker run becomes the container's stop signal", () => {
  const { image, stopSignal } = containerOf(
    'ExecStart=/usr/bin/docker run nginx\nExecStop=/bin/kill -s QUIT $MAINPID',
  )
  assert.equal([image, stopSignal], ['nginx', 'SIGQUIT'])
})

const specOf = (text: string) =>
  UNITS.read(toDocument('a.service', 'launched', readUnitFile(`[Service]\nExecStart=/bin/a\n${text}`)), null)

test('BindsTo stops a unit with its dependency, and Wants is an optional dependency', () => {
  const { dependsOn, dependsOnOptional, stopsWith } = specOf(
    '[Unit]\nWants=b.service c.service\nRequires=c.service\nBindsTo=d.service docker.service\nAfter=b.service c.service',
  )
  assert.equal([dependsOn, dependsOnOptional, stopsWith], [['b', 'c'], ['b'], ['d']])
})

test('a line of Conflicts or MachineOf may name several units', () => {
  for (const name of ['Conflicts', 'MachineOf'])
    assert.equal(
      specOf(`[X-Fleet]\n${name}=one.service two.service`).place,
      specOf(`[X-Fleet]\n${name}=one.service\n${name}=two.service`).place,
    )
})

test('a unit is never rebalanced', () => {
  assert.is(specOf('').place.rebalance, false)
})

test('a line that ends with an escaped backslash does not continue', () => {
  assert.equal(
    readUnitFile('[Service]\nA=x\\\\\nB=y').map(({ value }) => value),
    ['x\\\\', 'y'],
  )
})

test('an ExecStop that only sends SIGTERM adds no hook', () => {
  const { command, hooks } = containerOf('ExecStart=/bin/a\nExecStop=/bin/kill -TERM $MAINPID')
  assert.equal([command, hooks], [['/bin/a'], undefined])
})

test("variables are expanded from the unit's Environment, or at run time from an EnvironmentFile", () => {
  const words = (text: string) => containerOf(text).command
  assert.equal(words(`Environment="A=x y"\nExecStart=/bin/a \${A} $A $$A %% \${B}`), [
    '/bin/a',
    'x y',
    'x',
    'y',
    '$A',
    '%',
    '',
  ])
  assert.match(
    words(`EnvironmentFile=/etc/a\nExecStart=/bin/a \${B}`)[2]!,
    /in \/etc\/a;[\s\S]*exec \/bin\/a "\$\{B\}"/,
  )
  assert.throws(
    () => words(`EnvironmentFile=/etc/a\nExecStart=/usr/bin/docker run \${B}`),
    /variable B is not known/,
  )
})

const TIMES = [
  ['daily', '0 0 * * *'],
  ['Mon..Fri 10:00', '0 10 * * MON-FRI'],
  ['Sat,Sun', '0 0 * * SAT,SUN'],
  ['*-*-1..7 18:00:00', '0 18 1-7 * *'],
  ['*-12-24 08:30', '30 8 24 12 *'],
  ['*:0/15', '0-59/15 * * * *'],
  ['hourly', '0 * * * *'],
] as const

for (const [text, cron] of TIMES)
  test(`OnCalendar=${text} is ${cron}`, () => {
    assert.equal(readCalendar(text), { cron })
  })

test('an invalid OnCalendar value is rejected, and the error names it', () => {
  for (const text of ['2026-12-24 30:00', '*:*:75', 'someday'])
    assert.throws(() => readCalendar(text), new RegExp(`OnCalendar=${text.replace(/[*.]/g, '\\$&')}`))
})

test('unit files may have line continuations, comments, a byte order mark and CRLF', () => {
  const text = '\uFEFF# a\r\n[Service]\r\nExecStart = /bin/a \\\r\n; b\r\n  --c\r\n'
  assert.equal(readUnitFile(text), [{ section: 'Service', name: 'ExecStart', value: '/bin/a --c' }])
  assert.throws(() => readUnitFile('ExecStart=/bin/a'), /line 1 must be a section/)
})

test.run()
