/** Networks and volumes, and how containers use them. */
import type { Group } from '../../command.ts'

export const NETWORKS: Group = {
  name: 'networks',
  commands: [
    { name: 'netcreate', line: 'docker network create --label app=x n1' },
    {
      name: 'netls-filter',
      line: `docker network ls --filter name=n1 --format '{{.Name}} {{.Driver}} {{.Scope}}'`,
    },
    {
      name: 'netinspect',
      line: `docker network inspect -f '{{.Name}} {{.Driver}} {{.Internal}} {{.Labels}} {{len .Containers}}' n1`,
    },
    { name: 'netinspect-missing', line: 'docker network inspect nosuch' },
    {
      name: 'run-network',
      line: 'docker run -d --name w1 --network n1 --network-alias web busybox httpd -f -p 80 -h /etc',
    },
    { name: 'names', line: 'docker run --rm --network n1 busybox wget -qO- http://w1/hostname' },
    { name: 'aliases', line: 'docker run --rm --network n1 busybox wget -qO- http://web/hostname' },
    { name: 'netrm-used', line: 'docker network rm n1' },
    { name: 'net-connect', line: 'docker network create n2 && docker network connect --alias second n2 w1' },
    { name: 'connected', line: 'docker run --rm --network n2 busybox wget -qO- http://second/hostname' },
    {
      name: 'inspect-networks',
      line: `docker inspect -f '{{range $name, $n := .NetworkSettings.Networks}}{{$name}} {{end}}' w1`,
    },
    { name: 'net-disconnect', line: 'docker network disconnect n2 w1' },
    { name: 'net-disconnect-again', line: 'docker network disconnect n2 w1' },
    { name: 'netrm', line: 'docker rm -f w1 && docker network rm n1 n2' },
    { name: 'netrm-missing', line: 'docker network rm nosuch' },
    { name: 'net-prune', line: 'docker network create n3 > /dev/null && docker network prune -f' },
    {
      name: 'netcreate-again',
      line: 'docker network create n4 && docker network create n4; docker network prune -f',
      differs: {
        why: 'for a new client, this engine version creates a duplicate network, and then rejects the name as ambiguous',
        in: ['code', 'stdout', 'stderr'],
      },
    },
    { name: 'run-network-missing', line: 'docker run --rm --network nosuch busybox true' },
    { name: 'network-none', line: 'docker run --rm --network none busybox ip addr show' },
  ],
}

export const VOLUMES: Group = {
  name: 'volumes',
  files: { 'host.txt': 'from the host\n' },
  commands: [
    { name: 'volls-none', line: 'docker volume ls' },
    { name: 'volcreate', line: 'docker volume create --label app=x v1' },
    { name: 'volcreate-again', line: 'docker volume create v1' },
    { name: 'volls', line: 'docker volume ls' },
    { name: 'volls-filter', line: 'docker volume ls -q --filter label=app=x' },
    {
      name: 'volinspect',
      line: `docker volume inspect -f '{{.Name}} {{.Driver}} {{.Scope}} {{.Labels}}' v1`,
    },
    { name: 'volinspect-missing', line: 'docker volume inspect nosuch' },
    { name: 'vol-write', line: `docker run --rm -v v1:/data busybox sh -c 'echo kept > /data/file'` },
    {
      name: 'vol-read',
      line: 'docker run --rm --mount source=v1,target=/data,readonly busybox cat /data/file',
    },
    { name: 'vol-read-only', line: 'docker run --rm -v v1:/data:ro busybox touch /data/other' },
    {
      name: 'vol-new',
      line: 'docker run -d --name u1 -v v2:/data busybox sleep 1000 && docker volume ls -q',
    },
    { name: 'volrm-used', line: 'docker volume rm v2' },
    {
      name: 'vol-mounts',
      line: `docker inspect -f '{{range .Mounts}}{{.Type}} {{.Name}} {{.Destination}} {{.RW}}{{end}}' u1`,
    },
    { name: 'bind', line: 'docker run --rm -v $PWD:/here busybox cat /here/host.txt' },
    {
      name: 'tmpfs',
      line: `docker run --rm --tmpfs /scratch busybox sh -c 'touch /scratch/x && ls /scratch'`,
    },
    { name: 'anonymous', line: 'docker run --rm -v /data busybox ls -d /data && docker volume ls -q' },
    { name: 'volrm', line: 'docker rm -f u1 && docker volume rm v1 v2' },
    { name: 'volrm-missing', line: 'docker volume rm nosuch' },
    { name: 'volume-prune', line: 'docker volume prune -f' },
  ],
}
