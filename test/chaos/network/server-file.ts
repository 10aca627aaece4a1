/** Builds the workload file of the test server. Each pod bind-mounts this machine's Node.js binary to run it. */
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'

const SERVER = fileURLToPath(new URL('server.mjs', import.meta.url))
export const PORT = 8_080

export type ServerOptions = {
  readonly name: string
  readonly count: number | string
  /** The port that is published on every node. */
  readonly published: number
  readonly parallelism?: number
  /** Changing the mark triggers a rolling update. */
  readonly mark?: string
  readonly sleepAfter?: string
  readonly isBroken?: true
}

/** Bind mounts in the format of `docker run -v`. */
export const serverMounts = (): readonly string[] => [
  ...['/lib', '/lib64', '/usr', dirname(process.execPath)].map(path => `${path}:${path}:ro`),
  `${SERVER}:/srv/server.mjs:ro`,
]

export const serverFile = ({ name, count, published, ...more }: ServerOptions): string =>
  JSON.stringify({
    name,
    count,
    ...(more.sleepAfter === undefined ? {} : { sleepAfter: more.sleepAfter }),
    service: { ports: [{ port: 80, target: PORT, published }] },
    // For a bad version, `minReady` must exceed the time during which it passes its readiness check.
    update: { parallelism: more.parallelism ?? 1, minReady: more.isBroken ? '5s' : '100ms' },
    pod: {
      stopGrace: '10s',
      ...(more.mark === undefined ? {} : { templateMark: more.mark }),
      containers: [
        {
          image: 'busybox:latest',
          entrypoint: [process.execPath],
          command: ['/srv/server.mjs', String(PORT), ...(more.isBroken ? ['broken'] : [])],
          ports: [{ name: 'http', container: PORT }],
          mounts: serverMounts(),
          // The long timeout keeps a busy machine from failing the check.
          readiness: { http: '/ready', interval: '200ms', timeout: '10s' },
        },
      ],
    },
  })
