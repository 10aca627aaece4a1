/** Tasks as frameworks send them, with all fields that have an effect. */
import type { Json } from '../../../../../node/api/manifests/json.ts'

const framework = { id: { value: 'f1' }, user: 'www', role: 'batch' }

/** A task without an image. */
export const COMMAND: Json = {
  framework,
  tasks: [
    {
      name: 'sleeper',
      task_id: { value: 'web-1' },
      agent_id: { value: 'peer-ash' },
      resources: [
        { name: 'cpus', type: 'SCALAR', scalar: { value: 0.5 }, role: '*' },
        { name: 'mem', type: 'SCALAR', scalar: { value: 64 }, role: '*' },
        { name: 'ports', type: 'RANGES', ranges: { range: [{ begin: 31_000, end: 31_001 }] }, role: '*' },
      ],
      command: {
        value: './serve $PORT0',
        environment: { variables: [{ name: 'PORT0', value: '31000' }] },
        uris: [{ value: 'https://files.example.com/serve', executable: true, extract: false }],
      },
      health_check: { type: 'COMMAND', command: { value: './check' }, grace_period_seconds: 30 },
      check: { type: 'COMMAND', command: { command: { value: './ready' } }, delay_seconds: 1 },
      kill_policy: { grace_period: { nanoseconds: 5_000_000_000 } },
      max_completion_time: { nanoseconds: 60_000_000_000 },
      labels: { labels: [{ key: 'team', value: 'a' }] },
      discovery: {
        visibility: 'CLUSTER',
        name: 'sleeper',
        ports: { ports: [{ number: 31_000, name: 'admin', protocol: 'tcp' }] },
      },
      data: 'aGVsbG8=',
    },
  ],
}

export const DOCKER: Json = {
  framework,
  tasks: [
    {
      name: 'web',
      task_id: { value: 'web-1' },
      agent_id: { value: 'peer-ash' },
      resources: [
        { name: 'cpus', scalar: { value: 1 } },
        { name: 'mem', scalar: { value: 128 } },
        { name: 'disk', scalar: { value: 100 } },
        { name: 'ports', ranges: { range: [{ begin: 31_005, end: 31_005 }] } },
      ],
      limits: { cpus: { value: 2 }, mem: { value: 256 } },
      command: { shell: false, arguments: ['-v'], user: 'app' },
      container: {
        type: 'DOCKER',
        hostname: 'web',
        docker: {
          image: 'nginx:1',
          network: 'BRIDGE',
          privileged: true,
          force_pull_image: true,
          port_mappings: [{ host_port: 31_005, container_port: 80, protocol: 'tcp' }],
          parameters: [
            { key: 'workdir', value: '/srv' },
            { key: 'memory-swap', value: '-1' },
          ],
        },
        volumes: [{ mode: 'RO', container_path: '/etc/web', host_path: '/srv/web' }],
        network_infos: [{ name: 'front' }],
        linux_info: { effective_capabilities: { capabilities: ['NET_ADMIN'] } },
        rlimit_info: { rlimits: [{ type: 'RLMT_NOFILE', soft: 1_024, hard: 2_048 }] },
        tty_info: { window_size: { rows: 24, columns: 80 } },
      },
      health_check: { http: { port: 80, path: '/health' }, delay_seconds: 0 },
      check: { tcp: { port: 81 }, interval_seconds: 5 },
    },
  ],
}

export const GROUP: Json = {
  name: 'f1/web-1',
  framework: { id: { value: 'f1' } },
  tasks: [
    {
      name: 'pod',
      task_id: { value: 'web-1-app' },
      agent_id: { value: 'peer-ash' },
      command: { value: 'serve' },
      container: {
        type: 'MESOS',
        mesos: { image: { type: 'DOCKER', cached: false, docker: { name: 'app:1' } } },
      },
    },
    {
      name: 'pod',
      task_id: { value: 'web-1-log' },
      agent_id: { value: 'peer-ash' },
      command: { value: 'follow' },
      container: { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'log:1' } } } },
    },
  ],
}

export const WITHOUT_NETWORK: Json = {
  framework,
  tasks: [
    {
      name: 'web',
      task_id: { value: 'web-1' },
      agent_id: { value: 'peer-ash' },
      container: { type: 'DOCKER', docker: { image: 'nginx:1', network: 'NONE' } },
    },
  ],
}
