/**
 * The scheduling hints of Classic Swarm, where a cluster acts as one engine. A single engine treats them as ordinary
 * environment variables.
 */
import type { Group } from '../../command.ts'

export const CLASSIC: Group = {
  name: 'classic',
  commands: [
    { name: 'constraint', line: `docker run -d --name k1 -e 'constraint:node!=nosuch' busybox sleep 1000` },
    { name: 'affinity', line: 'docker run -d --name k2 -e affinity:container==k1 busybox sleep 1000' },
    { name: 'reschedule', line: 'docker run -d --name k3 -e reschedule:off busybox sleep 1000' },
    {
      name: 'node-name',
      line: `docker inspect -f '{{.Node.Name}}' k1`,
      differs: { why: 'a single engine has no nodes', in: ['code', 'stdout', 'stderr'] },
    },
    { name: 'classic-end', line: 'docker rm -f k1 k2 k3' },
  ],
}
