/** A gRPC service on grpcio, called over TLS by a client of the same library. */
import { fileURLToPath } from 'node:url'
import type { Application } from './application.ts'
import { runDocker } from './platforms/docker.ts'

const SOURCE = fileURLToPath(new URL('orders/app', import.meta.url))

export const ORDERS: Application = {
  name: 'orders',
  isTenant: true,
  steps: [
    {
      rule: 'calls and streams keep their messages, metadata, errors and cancellation',
      async observe({ project, environment: { dockerHost, caFile } }) {
        const mounts = [`--volume=${SOURCE}:/app:ro`, `--volume=${caFile}:/ca.crt:ro`, '--workdir=/app']
        const script = `./generate /tmp && PYTHONPATH=/tmp python3 client.py ${project.hostname}:443 /ca.crt`
        const client = ['run', '--rm', '--network=host', ...mounts, 'tutti-test/python', 'sh', '-c', script]
        return JSON.parse(await runDocker(dockerHost, client))
      },
      expected: {
        unary: ['Käse', 'ada', '1'],
        not_found: ['0007ff', 'NOT_FOUND: no order № 7: 100 % sure'],
        unimplemented: ['UNIMPLEMENTED: Method not implemented!'],
        server_stream: ['tea', 'Käse', 'bread'],
        empty_stream: [],
        failing_stream: ['tea', 'Käse', 'bread', 'OUT_OF_RANGE: no more orders'],
        client_stream: [8, 8 * 1024 * 1024],
        rejected_client_stream: ['INVALID_ARGUMENT: an order needs an item'],
        bidirectional_stream: ['confirmed tea', true, 'confirmed bread', true, 0],
        cancelled_stream: ['tea', 1],
      },
    },
  ],
}
