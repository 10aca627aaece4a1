/** Apps with every field that has an effect, as Marathon stores them. */
import type { Json } from '../../../../node/api/manifests/json.ts'

export const EXAMPLES: readonly Json[] = [
  {
    id: '/shop/web',
    cmd: 'serve --port $PORT0',
    instances: 3,
    cpus: 0.5,
    mem: 64,
    user: 'www',
    env: { COLOUR: 'blue', PASSWORD: { secret: 'db' } },
    secrets: { db: { source: 'db/password' } },
    labels: { tier: 'front' },
    portDefinitions: [
      { port: 10001, name: 'http', protocol: 'tcp' },
      { port: 10002, name: 'admin', protocol: 'udp' },
    ],
    requirePorts: true,
    constraints: [
      ['hostname', 'UNIQUE'],
      ['rack', 'LIKE', 'r[1-3]'],
      ['@zone', 'GROUP_BY'],
    ],
    healthChecks: [
      {
        protocol: 'HTTP',
        path: '/health',
        portIndex: 0,
        gracePeriodSeconds: 30,
        intervalSeconds: 5,
        timeoutSeconds: 4,
        maxConsecutiveFailures: 2,
      },
    ],
    backoffSeconds: 2,
    fetch: [{ uri: 'http://files.example.com/app.tgz', extract: false, destPath: 'app.tgz' }],
    maxLaunchDelaySeconds: 60,
    taskKillGracePeriodSeconds: 20,
    upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0.2 },
    unreachableStrategy: { inactiveAfterSeconds: 60, expungeAfterSeconds: 120 },
    dependencies: ['/shop/db'],
  },
  {
    id: '/shop/api',
    args: ['serve'],
    tty: true,
    resourceLimits: { cpus: 2, mem: 'unlimited' },
    secrets: { registry: { source: 'registry' }, tls: { source: 'tls/key' } },
    container: {
      type: 'DOCKER',
      docker: {
        image: 'shop/api:1',
        forcePullImage: true,
        privileged: true,
        pullConfig: { secret: 'registry' },
        parameters: [{ key: 'cap-add', value: 'NET_ADMIN' }],
      },
      portMappings: [
        { containerPort: 80, hostPort: 0, name: 'http-api', protocol: 'tcp', servicePort: 10003 },
      ],
      volumes: [
        { containerPath: '/etc/api', hostPath: '/srv/api', mode: 'RO' },
        { containerPath: 'data', mode: 'RW', persistent: { type: 'root', size: 10 } },
        { containerPath: '/shared', external: { name: 'shared' } },
        { containerPath: '/key', secret: 'tls' },
      ],
    },
    networks: [{ mode: 'container/bridge' }],
    readinessChecks: [{ name: 'ready', path: '/ready', portName: 'http-api', intervalSeconds: 5 }],
    healthChecks: [{ protocol: 'COMMAND', command: { value: 'curl -f localhost' }, delaySeconds: 1 }],
  },
  {
    id: '/shop/worker',
    cmd: 'work',
    container: {
      type: 'DOCKER',
      docker: {
        image: 'shop/worker',
        network: 'BRIDGE',
        portMappings: [{ containerPort: 8080, hostPort: 31000 }],
      },
    },
    unreachableStrategy: 'disabled',
  },
  {
    id: '/shop/old',
    cmd: 'work',
    uris: ['http://files.example.com/old.tgz'],
    ports: [31001],
    requirePorts: true,
    upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
  },
  {
    id: '/shop/back',
    container: { type: 'DOCKER', docker: { image: 'shop/back' }, portMappings: [{ containerPort: 80 }] },
    networks: [{ mode: 'container', name: 'back' }],
  },
  {
    id: '/shop/edge',
    container: { type: 'DOCKER', docker: { image: 'shop/edge', network: 'BRIDGE' } },
    hostNetwork: true,
    healthChecks: [
      { protocol: 'TCP', port: 8099 },
      { protocol: 'COMMAND', command: { value: 'true' } },
    ],
  },
  {
    id: '/shop/inner',
    container: {
      type: 'DOCKER',
      docker: { image: 'shop/inner', network: 'USER', portMappings: [{ containerPort: 80 }] },
    },
  },
]
