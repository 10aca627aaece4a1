/** Programs in pods that call the API as they would call that of Kubernetes: with the files and variables that they find there. */
import { realpathSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LabCluster } from '../../../chaos/cluster.ts'
import { KUBERNETES_PY } from '../../../harness/prerequisites/catalog.ts'
import { needKubectl } from '../../../harness/prerequisites/clients.ts'
import { need } from '../../../harness/prerequisites/prerequisite.ts'
import { type Finished, run, until } from '../../../harness/run-command.ts'

const COMMAND_WITHIN_MS = 60_000
const REPOSITORY = fileURLToPath(new URL('../../../..', import.meta.url))
const LAUNCHER = join(REPOSITORY, 'cli/bin.mjs')
const DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount'

const { path: program } = needKubectl()
const python = need(KUBERNETES_PY)
const CLIENTS = [
  [process.execPath, fileURLToPath(new URL('node-client.mjs', import.meta.url))],
  [python, fileURLToPath(new URL('python_client.py', import.meta.url))],
] as const
let cluster: LabCluster
let settings = ''

const host = () => cluster.lab.hosts[0]!

const onHost = (words: readonly string[], input?: string): Promise<Finished> => {
  const env = {
    PATH: process.env.PATH ?? '',
    HOME: host().directory,
    KUBECONFIG: settings,
    TUTTI_CONNECT: `unix:${join(host().dataDirectory, 'tutti.sock')}`,
  }
  return run('nsenter', [`--net=/run/netns/${host().namespace}`, ...words], {
    timeoutMs: COMMAND_WITHIN_MS,
    env,
    ...(input === undefined ? {} : { input }),
  })
}

const kubectl = async (args: readonly string[], input?: string): Promise<string> => {
  const { code, stdout, stderr } = await onHost([program, ...args], input)
  assert.is(code, 0, `kubectl ${args.join(' ')} fails: ${stderr}`)
  return stdout.trimEnd()
}

const inPod = (pod: string, ...words: readonly string[]): Promise<string> =>
  kubectl(['exec', pod, '--', ...words])

/** The image has no more than a shell, so the clients come from the machine. */
const FOLDERS = [
  ...new Set([
    ...['/usr', '/lib', '/lib64', REPOSITORY, dirname(process.execPath)],
    // Of its packages, and of the program itself.
    ...[python, realpathSync(python)].map(path => dirname(dirname(path))),
  ]),
]

const podOf = (name: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        name: 'main',
        image: 'busybox:latest',
        imagePullPolicy: 'Never',
        command: ['sleep', '100000'],
        volumeMounts: FOLDERS.map((path, at) => ({ name: `folder-${at}`, mountPath: path, readOnly: true })),
      },
    ],
    volumes: FOLDERS.map((path, at) => ({ name: `folder-${at}`, hostPath: { path } })),
    ...spec,
  },
})

const start = async (name: string, spec: object = {}): Promise<void> => {
  await kubectl(['apply', '-f', '-'], JSON.stringify(podOf(name, spec)))
  await kubectl(['wait', '--for=condition=Ready', `pod/${name}`, '--timeout=50s'])
}

test.before(async () => {
  cluster = await LabCluster.found(1)
  settings = join(host().directory, 'kubeconfig')
  const { code, stdout, stderr } = await onHost([process.execPath, LAUNCHER, 'kubeconfig', '--print'])
  assert.is(code, 0, stderr)
  writeFileSync(settings, stdout, { mode: 0o600 })
  await start('plain')
})

test.after(async () => {
  rmSync(settings, { force: true })
  await cluster?.close()
})

test('a pod whose account has no role is refused as Kubernetes refuses it', async () => {
  const refusal =
    '403 pods is forbidden: User "system:serviceaccount:default:default" cannot list resource "pods" in API group "" in the namespace "default"'
  for (const client of CLIENTS) assert.is(await inPod('plain', ...client), refusal)
})

test('a pod whose account has the role view lists pods, by the address and by the name of the API', async () => {
  await kubectl(['create', 'serviceaccount', 'reader'])
  await kubectl(['create', 'rolebinding', 'read', '--clusterrole=view', '--serviceaccount=default:reader'])
  await start('reader', { serviceAccountName: 'reader' })
  for (const client of CLIENTS) assert.is(await inPod('reader', ...client), 'plain reader')
  for (const name of ['kubernetes', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local'])
    assert.is(await inPod('reader', ...CLIENTS[0], `https://${name}`), 'plain reader', name)
  await kubectl(['delete', 'rolebinding', 'read'])
  assert.match(await inPod('reader', ...CLIENTS[0]), /^403 /, 'it ends with the binding')
})

test('the API has a Service, which nobody can change', async () => {
  const [service, endpoints] = (await kubectl(['get', 'services,endpoints', '--no-headers'])).split(/\n+/)
  assert.match(service!, /^service\/kubernetes +ClusterIP +10\.84\.0\.1 +<none> +443\/TCP /)
  assert.match(endpoints!, /^endpoints\/kubernetes +10\.84\.0\.1:443 /)
  const { stderr } = await onHost([program, 'label', 'service', 'kubernetes', 'a=b'])
  assert.match(stderr, /services "kubernetes" is forbidden: it is the built-in Service/)
  await kubectl(['delete', 'service', 'kubernetes'])
  await kubectl(['get', 'service', 'kubernetes'])
})

test('a pod gets no token when it or its account says so', async () => {
  await kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: 'silent' },
      automountServiceAccountToken: false,
    }),
  )
  await start('without', { automountServiceAccountToken: false })
  await start('silent', { serviceAccountName: 'silent' })
  await start('asked', { serviceAccountName: 'silent', automountServiceAccountToken: true })
  const look = ['sh', '-c', `ls ${DIRECTORY} 2>/dev/null | wc -l`]
  assert.equal(await Promise.all(['without', 'silent', 'asked'].map(pod => inPod(pod, ...look))), [
    '0',
    '0',
    '3',
  ])
})

test('a pod knows its address, its whole name, services and secrets, and so do its probes', async () => {
  await kubectl(['create', 'service', 'clusterip', 'my-db', '--tcp=5432:5432'])
  const containers = [
    {
      name: 'main',
      image: 'busybox:latest',
      imagePullPolicy: 'Never',
      command: ['sleep', '100000'],
      env: [
        { name: 'IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
        { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } },
      ],
      readinessProbe: { exec: { command: ['sh', '-c', '[ "$PASSWORD" = hunter2 ]'] }, periodSeconds: 1 },
    },
  ]
  const arch = { x64: 'amd64' }[process.arch as string] ?? process.arch
  const nodeSelector = { 'kubernetes.io/arch': arch }
  const spec = { containers, nodeSelector, subdomain: 'inner', volumes: [] }
  await kubectl(['apply', '-f', '-'], JSON.stringify(podOf('knowing', spec)))
  const reason = 'jsonpath={.status.containerStatuses[0].state.waiting.reason}'
  await until('the reason', COMMAND_WITHIN_MS, async () =>
    (await kubectl(['get', 'pod', 'knowing', '-o', reason])) === 'CreateContainerConfigError' ? true : null,
  )
  assert.match(
    await kubectl(['describe', 'pod', 'knowing']),
    /Warning +Failed .*Error: secret "db" not found/,
  )
  await kubectl(['create', 'secret', 'generic', 'db', '--from-literal=password=hunter2'])
  await kubectl(['wait', '--for=condition=Ready', 'pod/knowing', '--timeout=50s'])
  const say = 'hostname -i; hostname -f; echo "$IP $PASSWORD $MY_DB_SERVICE_HOST"'
  const [address, name, values] = (await inPod('knowing', 'sh', '-c', say)).split('\n')
  const service = await kubectl(['get', 'service', 'my-db', '-o', 'jsonpath={.spec.clusterIP}'])
  assert.is(name, 'knowing.inner.default.svc.cluster.local')
  assert.is(values, `${address} hunter2 ${service}`)
})

test('the token is in no description and on no disk, and ends with its pod', async () => {
  const token = await inPod('plain', 'cat', `${DIRECTORY}/token`)
  assert.match(token, /^[\w-]+\.[\w-]+\.[\w-]+$/)
  const secret = token.slice(token.lastIndexOf('.') + 1)
  const containers = host().docker('ps', '-aq').trim().split('\n')
  assert.not(
    host()
      .docker('inspect', ...containers)
      .includes(secret),
    'inspect of the engine',
  )
  const { stdout } = await run('grep', ['-rlF', '--devices=skip', secret, host().directory], {
    timeoutMs: COMMAND_WITHIN_MS,
    env: { PATH: process.env.PATH },
  })
  assert.is(stdout, '', 'files of the node and its engine')
  const asPod = () =>
    onHost([program, `--token=${token}`, 'auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}'])
  // A client certificate or token of the settings would come first.
  await kubectl(['config', 'unset', 'users'])
  assert.is((await asPod()).stdout, 'system:serviceaccount:default:default')
  const { code, stderr } = await onHost([process.execPath, LAUNCHER, 'rm', 'plain'])
  assert.is(code, 0, stderr)
  await until('the token to end', COMMAND_WITHIN_MS, async () =>
    /Unauthorized|logged in/.test((await asPod()).stderr) ? true : null,
  )
})

test.run()
