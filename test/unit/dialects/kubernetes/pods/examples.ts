/** Pods as clients write them. Together they have every field that Tutti translates. */
import type { Json, JsonMap } from '../../../../../node/api/manifests/json.ts'

const SMALL: Json = {
  metadata: { name: 'web' },
  spec: { containers: [{ name: 'main', image: 'nginx:1.27' }] },
}

/** A container with every supported field. */
const FULL: JsonMap = {
  image: 'web:3',
  command: ['web'],
  args: ['--name=$(POD)', '--price=5$$', '--all'],
  workingDir: '/srv',
  env: [
    { name: 'MODE', value: 'fast' },
    { name: 'EMPTY' },
    { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
    { name: 'TIER', valueFrom: { fieldRef: { fieldPath: "metadata.labels['tier']" } } },
    { name: 'LEVEL', valueFrom: { configMapKeyRef: { name: 'web', key: 'level' } } },
    { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password', optional: true } } },
  ],
  envFrom: [{ configMapRef: { name: 'web' } }, { prefix: 'DB_', secretRef: { name: 'db', optional: true } }],
  resources: { requests: { cpu: '250m', memory: '64Mi' }, limits: { cpu: '2', memory: '128Mi' } },
  volumeMounts: [
    { name: 'cache', mountPath: '/cache' },
    { name: 'fast', mountPath: '/fast' },
    { name: 'conf', mountPath: '/etc/web', readOnly: true },
    { name: 'key', mountPath: '/etc/tls' },
    { name: 'media', mountPath: '/media' },
    { name: 'logs', mountPath: '/log', mountPropagation: 'HostToContainer' },
    { name: 'tmp', mountPath: '/host-tmp', mountPropagation: 'Bidirectional' },
    { name: 'data', mountPath: '/data', subPath: 'web' },
    { name: 'scratch', mountPath: '/scratch' },
    { name: 'info', mountPath: '/info' },
    { name: 'all', mountPath: '/all' },
  ],
  livenessProbe: {
    httpGet: {
      path: '/live',
      port: 83,
      scheme: 'HTTPS',
      httpHeaders: [{ name: 'Host', value: 'web' }],
    },
    initialDelaySeconds: 5,
    periodSeconds: 20,
    timeoutSeconds: 3,
    successThreshold: 2,
    failureThreshold: 5,
  },
  readinessProbe: {
    tcpSocket: { port: 81 },
    initialDelaySeconds: 1,
    periodSeconds: 2,
    timeoutSeconds: 4,
    successThreshold: 2,
    failureThreshold: 1,
  },
  startupProbe: {
    exec: { command: ['true'] },
    initialDelaySeconds: 1,
    periodSeconds: 2,
    timeoutSeconds: 4,
    successThreshold: 2,
    failureThreshold: 30,
  },
  lifecycle: {
    postStart: { exec: { command: ['touch', '/x'] } },
    preStop: { httpGet: { path: '/stop', port: 82 } },
  },
  imagePullPolicy: 'Always',
  securityContext: {
    capabilities: { add: ['NET_ADMIN'], drop: ['CHOWN'] },
    privileged: true,
    allowPrivilegeEscalation: true,
    readOnlyRootFilesystem: true,
    runAsUser: 1000,
    runAsGroup: 1001,
    seLinuxOptions: { level: 's0:c1' },
    seccompProfile: { type: 'Unconfined' },
    appArmorProfile: { type: 'Localhost', localhostProfile: 'web' },
  },
  stdin: true,
  stdinOnce: true,
  tty: true,
}

const HANDLERS: readonly JsonMap[] = [
  { exec: { command: ['check'] } },
  { httpGet: { port: 80 } },
  { tcpSocket: { port: 80 } },
  { grpc: { port: 80, service: 'live' } },
]

/** Returns one container for each probe handler. */
const probed = (prefix: string, more: JsonMap): readonly JsonMap[] =>
  HANDLERS.map((handler, at) => ({
    name: `${prefix}-${at}`,
    image: 'probed',
    ...more,
    livenessProbe: handler,
    readinessProbe: handler,
    startupProbe: handler,
  }))

const SIDECAR = { restartPolicy: 'Always' }

const PROBED: Json = {
  metadata: { name: 'web' },
  spec: {
    containers: probed('main', {}),
    initContainers: [
      ...probed('side', SIDECAR),
      { name: 'fetch', image: 'busybox', args: ['wget', 'http://files/x'] },
    ],
  },
}

const WEB: Json = {
  metadata: {
    name: 'web',
    labels: { app: 'web', tier: 'front' },
    annotations: { 'example.com/checksum': '7f3a' },
  },
  spec: {
    volumes: [
      { name: 'cache', emptyDir: {} },
      {
        name: 'all',
        projected: {
          defaultMode: 288,
          sources: [
            { configMap: { name: 'all' } },
            { secret: { name: 'tls', items: [{ key: 'key', path: 'tls/key' }] } },
            { downwardAPI: { items: [{ path: 'name', fieldRef: { fieldPath: 'metadata.name' } }] } },
          ],
        },
      },
      { name: 'fast', emptyDir: { medium: 'Memory', sizeLimit: '64Mi' } },
      { name: 'conf', configMap: { name: 'web', items: [{ key: 'a', path: 'a.conf' }], defaultMode: 256 } },
      { name: 'key', secret: { secretName: 'tls', optional: true } },
      { name: 'media', nfs: { server: '127.0.0.1', path: '/media' } },
      { name: 'logs', hostPath: { path: '/var/log/web', type: 'Directory' } },
      { name: 'tmp', hostPath: { path: '/tmp/web' } },
      { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
      { name: 'scratch', ephemeral: { volumeClaimTemplate: { spec: { accessModes: ['ReadWriteOnce'] } } } },
      {
        name: 'info',
        downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] },
      },
    ],
    containers: [
      {
        ...FULL,
        name: 'main',
        ports: [
          { name: 'http', containerPort: 8080 },
          { containerPort: 53, protocol: 'UDP', hostPort: 5353, hostIP: '127.0.0.1' },
        ],
      },
    ],
    initContainers: [{ ...FULL, ...SIDECAR, name: 'proxy', ports: [{ name: 'admin', containerPort: 9090 }] }],
    restartPolicy: 'OnFailure',
    terminationGracePeriodSeconds: 5,
    activeDeadlineSeconds: 600,
    subdomain: 'web',
    setHostnameAsFQDN: true,
    enableServiceLinks: false,
    nodeSelector: { disk: 'ssd', 'kubernetes.io/hostname': 'ash' },
    tolerations: [
      { key: 'gpu', operator: 'Exists', effect: 'NoSchedule' },
      { key: 'team', value: 'a' },
      {
        key: 'node.kubernetes.io/unreachable',
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 60,
      },
    ],
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: 'zone', operator: 'In', values: ['a', 'b'] }] },
            {
              matchExpressions: [
                { key: 'disk', operator: 'Gt', values: ['100'] },
                { key: 'gpu', operator: 'Exists' },
              ],
            },
          ],
        },
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 10, preference: { matchExpressions: [{ key: 'old', operator: 'DoesNotExist' }] } },
        ],
      },
      podAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { labelSelector: { matchLabels: { app: 'db' } }, topologyKey: 'topology.kubernetes.io/zone' },
        ],
      },
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          {
            weight: 100,
            podAffinityTerm: {
              labelSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['web', 'api'] }] },
              namespaces: ['prod'],
              topologyKey: 'kubernetes.io/hostname',
            },
          },
        ],
      },
    },
    topologySpreadConstraints: [
      {
        maxSkew: 2,
        topologyKey: 'topology.kubernetes.io/zone',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: { app: 'web' } },
      },
    ],
    serviceAccountName: 'web',
    automountServiceAccountToken: true,
    shareProcessNamespace: true,
    hostname: 'www',
    hostAliases: [{ ip: '10.1.1.1', hostnames: ['db', 'db.example'] }],
    dnsPolicy: 'None',
    dnsConfig: {
      nameservers: ['10.1.1.2'],
      searches: ['example.com'],
      options: [{ name: 'ndots', value: '2' }],
    },
    imagePullSecrets: [{ name: 'registry' }],
    securityContext: { supplementalGroups: [7], sysctls: [{ name: 'net.core.somaxconn', value: '1024' }] },
    priority: 1000,
  },
}

const ON_NODE: Json = {
  metadata: { name: 'web', labels: { app: 'agent' } },
  spec: {
    nodeName: 'ash',
    hostNetwork: true,
    hostPID: true,
    hostIPC: true,
    restartPolicy: 'Never',
    securityContext: {
      runAsUser: 5,
      runAsGroup: 6,
      fsGroup: 7,
      seLinuxOptions: { user: 'u' },
      seccompProfile: { type: 'Unconfined' },
      appArmorProfile: { type: 'Unconfined' },
    },
    containers: [
      {
        name: 'main',
        image: 'agent',
        imagePullPolicy: 'Never',
        stdin: true,
        ports: [{ containerPort: 9100 }],
      },
    ],
  },
}

const NON_ROOT: Json = {
  metadata: { name: 'web' },
  spec: {
    securityContext: { runAsNonRoot: true },
    initContainers: [{ name: 'setup', image: 'setup', securityContext: { runAsNonRoot: false } }],
    containers: [
      { name: 'main', image: 'app' },
      { name: 'agent', image: 'agent', securityContext: { runAsNonRoot: false } },
    ],
  },
}

export const EXAMPLES: readonly Json[] = [SMALL, WEB, PROBED, ON_NODE, NON_ROOT]
