/** Complete `ServiceSpec`s. Together they have every field that has an effect. */
import type { Json } from '../../../../../node/api/manifests/json.ts'

const SECOND = 1_000_000_000

export const EXAMPLES: readonly Json[] = [
  { Name: 'web', TaskTemplate: { ContainerSpec: { Image: 'busybox' } } },
  {
    Name: 'web',
    Labels: { 'com.docker.stack.namespace': 'shop', team: '' },
    TaskTemplate: {
      ContainerSpec: {
        Image: 'nginx:1',
        Labels: { tier: 'one' },
        Command: ['/docker-entrypoint.sh'],
        Args: ['serve', '-v', '$(date)'],
        Hostname: 'web-{{.Task.Slot}}.{{.Node.Hostname}}',
        Env: ['B=two', 'A=one=1', 'EMPTY=', 'NAME={{.Service.Name}}-{{.Task.Slot}}@{{.Node.ID}}'],
        Dir: '/srv',
        User: '1000:1000',
        Groups: ['audio'],
        Privileges: {
          SELinuxContext: { User: 'system_u', Role: 'system_r', Type: 'svirt_t', Level: 's0' },
          Seccomp: {
            Mode: 'custom',
            Profile: Buffer.from('{"defaultAction":"SCMP_ACT_ALLOW"}').toString('base64'),
          },
          AppArmor: { Mode: 'disabled' },
          NoNewPrivileges: true,
        },
        Init: true,
        OomScoreAdj: 200,
        StopSignal: 'SIGQUIT',
        StopGracePeriod: 30 * SECOND,
        TTY: true,
        OpenStdin: true,
        ReadOnly: true,
        Mounts: [
          { Type: 'volume', Source: 'data', Target: '/data', VolumeOptions: { NoCopy: true, Subpath: 'db' } },
          { Type: 'volume', Source: 'own-{{.Task.Slot}}', Target: '/own' },
          { Type: 'volume', Target: '/cache' },
          {
            Type: 'bind',
            Source: '/srv/www',
            Target: '/www',
            ReadOnly: true,
            BindOptions: { Propagation: 'rslave', CreateMountpoint: true },
          },
          { Type: 'tmpfs', Target: '/tmp', TmpfsOptions: { SizeBytes: 65_536 } },
        ],
        Healthcheck: {
          Test: ['CMD-SHELL', 'check || exit 1'],
          Interval: 10 * SECOND,
          Timeout: 2 * SECOND,
          StartPeriod: 5 * SECOND,
          Retries: 5,
        },
        Hosts: ['10.0.0.1 db db.local', '10.0.0.2 cache'],
        DNSConfig: { Nameservers: ['10.0.0.53'], Search: ['example.com'], Options: ['ndots:2'] },
        Secrets: [
          { SecretName: 'key', File: { Name: 'key', UID: '0', GID: '0', Mode: 0o444 } },
          { SecretName: 'cert', File: { Name: 'tls.pem', UID: '33', GID: '33', Mode: 0o400 } },
        ],
        Configs: [{ ConfigName: 'conf', File: { Name: '/etc/web.conf', UID: '0', GID: '0', Mode: 0o444 } }],
        PullOptions: { Secrets: ['registry-auth.example.com'] },
        Sysctls: { 'net.core.somaxconn': '1024' },
        CapabilityAdd: ['CAP_NET_ADMIN'],
        CapabilityDrop: ['CAP_CHOWN'],
        Ulimits: [{ Name: 'nofile', Soft: 1_024, Hard: 2_048 }],
      },
      Resources: {
        Limits: { NanoCPUs: 2 * SECOND, MemoryBytes: 2 ** 30, Pids: 100 },
        Reservations: { NanoCPUs: SECOND / 2, MemoryBytes: 2 ** 25 },
        MemorySwappiness: 10,
      },
      RestartPolicy: { Condition: 'on-failure', Delay: 2 * SECOND, MaxAttempts: 4 },
      Placement: {
        Constraints: ['node.labels.zone == east', 'node.hostname!=ash'],
        Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.rack' } }],
        MaxReplicas: 2,
        Platforms: [{ Architecture: 'amd64', OS: 'linux' }],
      },
      Networks: [{ Target: 'shop_default', Aliases: ['web'] }, { Target: 'front' }],
      LogDriver: { Name: 'json-file', Options: { 'max-size': '10m' } },
      ForceUpdate: 3,
    },
    Mode: { Replicated: { Replicas: 3 } },
    UpdateConfig: {
      Parallelism: 2,
      Delay: 3 * SECOND,
      FailureAction: 'rollback',
      Monitor: 7 * SECOND,
      MaxFailureRatio: 0.25,
      Order: 'start-first',
    },
    EndpointSpec: {
      Mode: 'dnsrr',
      Ports: [
        { Name: 'http', Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' },
        { Protocol: 'udp', TargetPort: 53, PublishedPort: 5353, PublishMode: 'host' },
      ],
    },
  },
  {
    Name: 'agent',
    TaskTemplate: {
      ContainerSpec: {
        Image: 'agent',
        Privileges: { SELinuxContext: { Disable: true } },
        Healthcheck: { Test: ['NONE'] },
      },
    },
    Mode: { Global: {} },
    UpdateConfig: { Parallelism: 0, FailureAction: 'continue' },
    Networks: [{ Target: 'front' }],
    EndpointSpec: {
      Ports: [
        { TargetPort: 80, PublishedPort: 80 },
        { TargetPort: 80, PublishedPort: 81 },
      ],
    },
  },
  {
    Name: 'import',
    TaskTemplate: { ContainerSpec: { Image: 'import' }, RestartPolicy: { Condition: 'none' } },
    Mode: { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 10 } },
  },
]
