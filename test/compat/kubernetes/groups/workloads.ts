/** The other workload kinds: StatefulSets, DaemonSets, ReplicaSets, ReplicationControllers, Jobs and CronJobs. */
import type { Group } from '../command.ts'

const POD = `template:
    metadata: { labels: { app: APP } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: busybox, command: [sleep, '1000'] }]`

const manifest = (kind: string, version: string, app: string, more: string) => `apiVersion: ${version}
kind: ${kind}
metadata: { name: ${app} }
spec:
  ${more}
  ${POD.replace('APP', app)}
`

const matches = (app: string) => `selector: { matchLabels: { app: ${app} } }`

/**
 * Continues a manifest's pod spec. Pods with anti-affinity are never rebalanced. Otherwise a list could also show a
 * replacement, whenever other groups change the load of the nodes.
 */
const onePerNode = (app: string) => `      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: ${app} } } }
`

const JOB = `apiVersion: batch/v1
kind: Job
metadata: { name: sum }
spec:
  completions: 3
  parallelism: 2
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: main, image: busybox, command: ['true'] }]
`

export const SETS: Group = {
  name: 'sets',
  files: {
    'db.yaml': manifest('StatefulSet', 'apps/v1', 'db', `replicas: 2\n  serviceName: db\n  ${matches('db')}`),
    'all.yaml': manifest('DaemonSet', 'apps/v1', 'all', matches('all')),
    'rs.yaml': manifest('ReplicaSet', 'apps/v1', 'rs', `replicas: 2\n  ${matches('rs')}`) + onePerNode('rs'),
    'rc.yaml':
      manifest('ReplicationController', 'v1', 'rc', 'replicas: 1\n  selector: { app: rc }') +
      onePerNode('rc'),
  },
  commands: [
    { name: 'stateful-create', line: 'kubectl apply -f db.yaml' },
    { name: 'stateful-status', line: 'kubectl rollout status sts/db --timeout=40s | tail -n 1' },
    { name: 'stateful-get', line: 'kubectl get statefulsets -o wide' },
    { name: 'stateful-pods', line: 'kubectl get pods -l app=db' },
    { name: 'stateful-yaml', line: `kubectl get sts db -o yaml | sed '/^status:/,$d'` },
    { name: 'stateful-describe', line: `kubectl describe sts db | sed '/^Events:/,$d'` },
    { name: 'stateful-scale', line: 'kubectl scale sts db --replicas=1' },
    {
      name: 'stateful-scaled',
      line: 'kubectl wait pod/db-1 --for=delete --timeout=40s > /dev/null 2>&1; kubectl get pods -l app=db -o name',
    },
    { name: 'stateful-history', line: 'kubectl rollout history sts/db' },
    { name: 'stateful-immutable', line: `kubectl patch sts db -p '{"spec":{"serviceName":"other"}}'` },
    { name: 'stateful-delete', line: 'kubectl delete sts db' },
    { name: 'daemon-create', line: 'kubectl apply -f all.yaml' },
    { name: 'daemon-status', line: 'kubectl rollout status ds/all --timeout=40s | tail -n 1' },
    { name: 'daemon-get', line: 'kubectl get ds -o wide' },
    { name: 'daemon-pods', line: 'kubectl get pods -l app=all' },
    { name: 'daemon-yaml', line: 'kubectl get ds all -o yaml' },
    { name: 'daemon-describe', line: `kubectl describe ds all | sed '/^Events:/,$d'` },
    { name: 'daemon-scale', line: 'kubectl scale ds all --replicas=1' },
    { name: 'daemon-delete', line: 'kubectl delete ds all' },
    { name: 'replica-set-create', line: 'kubectl apply -f rs.yaml' },
    {
      name: 'replica-set-ready',
      line: `kubectl wait rs/rs --for=jsonpath='{.status.readyReplicas}'=2 --timeout=40s`,
    },
    { name: 'replica-set-get', line: 'kubectl get rs' },
    { name: 'replica-set-pods', line: 'kubectl get pods -l app=rs' },
    { name: 'replica-set-expose', line: 'kubectl expose rs rs --port=80' },
    { name: 'replica-set-delete', line: 'kubectl delete rs rs' },
    { name: 'controller-create', line: 'kubectl apply -f rc.yaml' },
    {
      name: 'controller-ready',
      line: `kubectl wait rc/rc --for=jsonpath='{.status.readyReplicas}'=1 --timeout=40s`,
    },
    { name: 'controller-get', line: 'kubectl get rc -o wide' },
    { name: 'controller-describe', line: `kubectl describe rc rc | sed '/^Events:/,$d'` },
    { name: 'controller-scale', line: 'kubectl scale rc rc --replicas=0' },
    { name: 'controller-delete', line: 'kubectl delete rc rc' },
    {
      name: 'pods-are-gone',
      line: 'kubectl wait pod --all --for=delete --timeout=40s > /dev/null 2>&1; kubectl get pods',
    },
  ],
}

export const JOBS: Group = {
  name: 'jobs',
  files: { 'job.yaml': JOB },
  commands: [
    { name: 'create', line: 'kubectl apply -f job.yaml' },
    { name: 'wait', line: 'kubectl wait job/sum --for=condition=Complete --timeout=50s' },
    { name: 'get', line: 'kubectl get jobs' },
    { name: 'get-wide', line: 'kubectl get jobs -o wide' },
    { name: 'pods', line: 'kubectl get pods -l job-name=sum' },
    { name: 'yaml', line: `kubectl get job sum -o yaml | sed '/^status:/,$d'` },
    {
      name: 'status',
      line: `kubectl get job sum -o jsonpath='{.status.succeeded} {range .status.conditions[*]}{.type}={.status} {.reason}, {end}{"\\n"}'`,
    },
    { name: 'describe', line: `kubectl describe job sum | sed '/^Events:/,$d'` },
    { name: 'immutable', line: `kubectl patch job sum -p '{"spec":{"completions":9}}' 2>&1 | cut -c 1-200` },
    { name: 'delete', line: 'kubectl delete job sum' },
    { name: 'schedule', line: `kubectl create cronjob tick --image=busybox --schedule='0 3 * * *' -- true` },
    { name: 'schedule-get', line: 'kubectl get cronjobs' },
    { name: 'schedule-get-wide', line: 'kubectl get cj tick -o wide' },
    { name: 'schedule-yaml', line: 'kubectl get cronjob tick -o yaml' },
    { name: 'schedule-describe', line: `kubectl describe cronjob tick | sed '/^Events:/,$d'` },
    { name: 'schedule-suspend', line: `kubectl patch cronjob tick -p '{"spec":{"suspend":true}}'` },
    { name: 'schedule-suspended', line: 'kubectl get cronjob tick' },
    { name: 'run-now', line: 'kubectl create job now --from=cronjob/tick' },
    { name: 'run-now-done', line: 'kubectl wait job/now --for=condition=Complete --timeout=50s' },
    {
      name: 'run-now-owner',
      line: `kubectl get job now -o jsonpath='{.metadata.ownerReferences[0].kind} {.metadata.annotations}{"\\n"}'`,
    },
    { name: 'schedule-delete', line: 'kubectl delete cronjob tick' },
    {
      name: 'run-goes-with-it',
      line: 'kubectl wait job/now --for=delete --timeout=20s > /dev/null 2>&1; kubectl get jobs',
    },
  ],
}
