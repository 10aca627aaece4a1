/**
 * In-cluster clients: programs in pods that call the Kubernetes API with the service account files and environment
 * variables of their pod.
 */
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
let kubeconfig = ''

const host = () => cluster.lab.hosts[0]!

const onHost = (argv: readonly string[], input?: string): Promise<Finished> => {
  const env = {
    PATH: process.env.PATH ?? '',
    HOME: host().directory,
    KUBECONFIG: kubeconfig,
    TUTTI_CONNECT: `unix:${join(host().dataDirectory, 'tutti.sock')}`,
  }
  return run('nsenter', [`--net=/run/netns/${host().namespace}`, ...argv], {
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

const inPod = (pod: string, ...argv: readonly string[]): Promise<string> =>
  kubectl(['exec', pod, '--', ...argv])

/** The image has only a shell, so the clients are mounted from the host. */
const FOLDERS = [
  ...new Set([
    ...['/usr', '/lib', '/lib64', REPOSITORY, dirname(process.execPath)],
    // The prefixes of Python's packages and of the interpreter itself.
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
  kubeconfig = join(host().directory, 'kubeconfig')
  const { code, stdout, stderr } = await onHost([process.execPath, LAUNCHER, 'kubeconfig', '--print'])
  assert.is(code, 0, stderr)
  writeFileSync(kubeconfig, stdout, { mode: 0o600 })
  await start('plain')
})

test.after(async () => {
  rmSync(kubeconfig, { force: true })
  await cluster?.close()
})

test("a pod whose service account has no role is denied with Kubernetes' message", async () => {
  const refusal =
    '403 pods is forbidden: User "system:serviceaccount:default:default" cannot list resource "pods" in API group "" in the namespace "default"'
  for (const client of CLIENTS) assert.is(await inPod('plain', ...client), refusal)
})

test("a pod whose service account has the view role lists pods, through the API's address and its DNS names", async () => {
  await kubectl(['create', 'serviceaccount', 'reader'])
  await kubectl(['create', 'rolebinding', 'read', '--clusterrole=view', '--serviceaccount=default:reader'])
  await start('reader', { serviceAccountName: 'reader' })
  for (const client of CLIENTS) assert.is(await inPod('reader', ...client), 'plain reader')
  for (const name of ['kubernetes', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local'])
    assert.is(await inPod('reader', ...CLIENTS[0], `https://${name}`), 'plain reader', name)
  await kubectl(['delete', 'rolebinding', 'read'])
  assert.match(await inPod('reader', ...CLIENTS[0]), /^403 /, 'access is revoked with the binding')
})

test('the built-in kubernetes Service exists, cannot be changed, and survives a delete', async () => {
  const [service, endpoints] = (await kubectl(['get', 'services,endpoints', '--no-headers'])).split(/\n+/)
  assert.match(service!, /^service\/kubernetes +ClusterIP +10\.84\.0\.1 +<none> +443\/TCP /)
  assert.match(endpoints!, /^endpoints\/kubernetes +10\.84\.0\.1:443 /)
  const { stderr } = await onHost([program, 'label', 'service', 'kubernetes', 'a=b'])
  assert.match(stderr, /services "kubernetes" is forbidden: it is the built-in Service/)
  await kubectl(['delete', 'service', 'kubernetes'])
  await kubectl(['get', 'service', 'kubernetes'])
})

test('automountServiceAccountToken is honoured, and the pod overrides its service account', async () => {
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
  const countFiles = ['sh', '-c', `ls ${DIRECTORY} 2>/dev/null | wc -l`]
  assert.equal(await Promise.all(['without', 'silent', 'asked'].map(pod => inPod(pod, ...countFiles))), [
    '0',
    '0',
    '3',
  ])
})

test('a pod gets its IP, FQDN, service variables and secrets, and its probes see the secrets too', async () => {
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
  await until('CreateContainerConfigError', COMMAND_WITHIN_MS, async () =>
    (await kubectl(['get', 'pod', 'knowing', '-o', reason])) === 'CreateContainerConfigError' ? true : null,
  )
  assert.match(
    await kubectl(['describe', 'pod', 'knowing']),
    /Warning +Failed .*Error: secret "db" not found/,
  )
  await kubectl(['create', 'secret', 'generic', 'db', '--from-literal=password=hunter2'])
  await kubectl(['wait', '--for=condition=Ready', 'pod/knowing', '--timeout=50s'])
  const script = 'hostname -i; hostname -f; echo "$IP $PASSWORD $MY_DB_SERVICE_HOST"'
  const [address, name, values] = (await inPod('knowing', 'sh', '-c', script)).split('\n')
  const service = await kubectl(['get', 'service', 'my-db', '-o', 'jsonpath={.spec.clusterIP}'])
  assert.is(name, 'knowing.inner.default.svc.cluster.local')
  assert.is(values, `${address} hunter2 ${service}`)
})

test('the token appears neither in docker inspect nor on disk, and expires with its pod', async () => {
  const token = await inPod('plain', 'cat', `${DIRECTORY}/token`)
  assert.match(token, /^[\w-]+\.[\w-]+\.[\w-]+$/)
  const secret = token.slice(token.lastIndexOf('.') + 1)
  const containers = host().docker('ps', '-aq').trim().split('\n')
  assert.not(
    host()
      .docker('inspect', ...containers)
      .includes(secret),
    'docker inspect does not show the token',
  )
  const { stdout } = await run('grep', ['-rlF', '--devices=skip', secret, host().directory], {
    timeoutMs: COMMAND_WITHIN_MS,
    env: { PATH: process.env.PATH },
  })
  assert.is(stdout, '', 'no file of the node or its engine has the token')
  const asPod = () =>
    onHost([program, `--token=${token}`, 'auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}'])
  // A client certificate or token in the kubeconfig would take precedence over `--token`.
  await kubectl(['config', 'unset', 'users'])
  assert.is((await asPod()).stdout, 'system:serviceaccount:default:default')
  const { code, stderr } = await onHost([process.execPath, LAUNCHER, 'rm', 'plain'])
  assert.is(code, 0, stderr)
  await until('the token to be rejected', COMMAND_WITHIN_MS, async () =>
    /Unauthorized|logged in/.test((await asPod()).stderr) ? true : null,
  )
})

test.run()
