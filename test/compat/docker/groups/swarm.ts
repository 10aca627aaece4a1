/** Swarm mode: nodes, services, secrets, configs and stacks. */
import type { Group } from '../../command.ts'

const STACK = `version: "3.8"
services:
  web:
    image: busybox
    command: sleep 1000
    deploy: { replicas: 2 }
networks:
  default: { driver: overlay }
`
const SERVICE_ROW = `--format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}}'`

export const SWARM: Group = {
  name: 'swarm',
  files: { 'stack.yaml': STACK, password: 'sesame' },
  commands: [
    {
      name: 'swarm-init',
      line: 'docker swarm init --advertise-addr 127.0.0.1',
      differs: {
        why: 'the cluster already exists, and the response explains how to join it',
        in: ['stdout'],
      },
    },
    {
      name: 'swarm-init-again',
      line: 'docker swarm init --advertise-addr 127.0.0.1',
      differs: {
        why: 'a cluster accepts swarm init every time, and explains how to join it',
        in: ['code', 'stdout', 'stderr'],
      },
    },
    {
      name: 'node-ls',
      line: `docker node ls --format '{{.Status}} {{.Availability}}' | sort -u`,
    },
    { name: 'node-inspect', line: `docker node inspect -f '{{.Spec.Availability}} {{.Status.State}}' self` },
    { name: 'node-ps', line: 'docker node ps' },
    { name: 'join-token', line: 'docker swarm join-token -q worker | wc -l' },
    {
      name: 'swarm-leave',
      line: 'docker swarm leave',
      differs: { why: 'the error explains how a node leaves the cluster', in: ['stderr'] },
    },
    { name: 'svc-create', line: 'docker service create --name s1 --replicas 2 --detach busybox sleep 1000' },
    { name: 'svc-create-wait', line: 'docker service create --name s2 --quiet busybox sleep 1000' },
    { name: 'svc-create-again', line: 'docker service create --name s1 --detach busybox sleep 1000' },
    { name: 'svc-ls', line: `docker service ls ${SERVICE_ROW} | sort` },
    {
      name: 'svc-ps',
      line: `docker service ps --format '{{.Name}} {{.Image}} {{.DesiredState}}' s1 | sort`,
    },
    {
      name: 'svc-inspect',
      line: `docker service inspect -f '{{.Spec.Name}} {{.Spec.Mode.Replicated.Replicas}} {{.Spec.TaskTemplate.ContainerSpec.Args}}' s1`,
    },
    { name: 'svc-inspect-pretty', line: 'docker service inspect --pretty s1' },
    { name: 'svc-scale', line: 'docker service scale --detach s1=3' },
    {
      name: 'svc-scaled',
      line: `docker service ls --filter name=s1 ${SERVICE_ROW.replace('{{.Replicas}} ', '')}`,
    },
    { name: 'svc-update', line: 'docker service update --detach --env-add A=7 s1' },
    { name: 'svc-updated', line: `docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Env}}' s1` },
    { name: 'svc-rollback', line: 'docker service rollback --detach s1' },
    {
      name: 'svc-rolled-back',
      line: `docker service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Env}}' s1`,
    },
    {
      name: 'svc-logs',
      line: `docker service create --name talk --quiet busybox sh -c 'echo hello; exec sleep 1000' > /dev/null && docker service logs --raw talk | sort -u`,
    },
    { name: 'svc-rm', line: 'docker service rm s1 s2 talk' },
    {
      name: 'svc-missing',
      line: 'docker service inspect nosuch; docker service rm nosuch; docker service ps nosuch',
    },
    { name: 'secret-create', line: 'docker secret create --label app=x key password' },
    { name: 'secret-create-again', line: 'docker secret create key password' },
    { name: 'secret-ls', line: `docker secret ls --format '{{.Name}} {{.Labels}}'` },
    { name: 'secret-inspect', line: `docker secret inspect -f '{{.Spec.Name}} {{.Spec.Labels}}' key` },
    { name: 'config-create', line: 'docker config create text stack.yaml' },
    { name: 'config-ls', line: `docker config ls --format '{{.Name}}'` },
    { name: 'config-inspect', line: 'docker config inspect --pretty text | tail -n 5' },
    {
      name: 'svc-secret',
      line: `docker service create --name reader --quiet --secret key --config source=text,target=/text busybox sh -c 'cat /run/secrets/key; wc -l < /text; exec sleep 1000' > /dev/null && docker service logs --raw reader | sort -u`,
    },
    { name: 'secret-rm-used', line: 'docker secret rm key' },
    {
      name: 'secret-rm',
      line: 'docker service rm reader && sleep 1 && docker secret rm key && docker config rm text',
    },
    { name: 'secret-missing', line: 'docker secret rm nosuch; docker config inspect nosuch' },
    { name: 'stack-deploy', line: 'docker stack deploy -c stack.yaml st' },
    { name: 'stack-ls', line: `docker stack ls --format '{{.Name}} {{.Services}}'` },
    { name: 'stack-services', line: `docker stack services --format '{{.Name}} {{.Mode}} {{.Image}}' st` },
    { name: 'stack-ps', line: `docker stack ps --format '{{.Name}} {{.Image}} {{.DesiredState}}' st | sort` },
    { name: 'stack-deploy-again', line: 'docker stack deploy -c stack.yaml st' },
    { name: 'stack-rm', line: 'docker stack rm st' },
    {
      name: 'node-update',
      line: `id=$(docker node ls -q | head -n 1) && docker node update --label-add disk=ssd $id > /dev/null && docker node inspect -f '{{.Spec.Labels.disk}}' $id`,
    },
    { name: 'node-drain', line: `docker node update --availability nosuch $(docker node ls -q | head -n 1)` },
  ],
}
