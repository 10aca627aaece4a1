/** Commands about the engine itself: version, info, events and prune. */
import type { Group } from '../../command.ts'

export const SYSTEM: Group = {
  name: 'system',
  commands: [
    {
      name: 'version',
      line: `docker version --format '{{.Client.APIVersion}} {{.Server.Os}} {{.Server.Arch}}'`,
    },
    {
      name: 'version-text',
      line: 'docker version',
      differs: { why: 'the cluster reports its own version, and has no containerd', in: ['stdout'] },
    },
    { name: 'info', line: `docker info --format '{{.OSType}} {{.Architecture}}'` },
    {
      name: 'info-text',
      line: 'docker info',
      differs: { why: 'the output describes the cluster and its nodes', in: ['stdout', 'stderr'] },
    },
    { name: 'sysdf', line: `docker system df --format '{{.Type}}'` },
    // Filters by scope, because nodes may still be joining.
    { name: 'events-until', line: 'docker events --filter scope=local --since 1s --until 0s' },
    {
      name: 'events-follow',
      line: `(sleep 2; docker create --name e1 busybox true) > /dev/null & timeout 6 docker events --filter scope=local --format '{{.Type}} {{.Action}}'; docker rm e1`,
    },
    { name: 'search', line: 'docker search' },
    { name: 'plugin-ls', line: 'docker plugin ls' },
    { name: 'system-prune', line: 'docker system prune -f' },
    { name: 'unknown-path', line: 'docker checkpoint ls nosuch' },
    { name: 'inspect-type', line: 'docker inspect --type volume nosuch' },
  ],
}
