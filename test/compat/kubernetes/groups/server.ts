/** Version, discovery and `explain`, and cluster-scoped objects such as namespaces and nodes. */
import { type Group, NO_EFFECT } from '../command.ts'

const MISSING_KINDS = 'the cluster does not serve all kinds of this API group'
/** Keeps headings, fields with their types, and allowed values. Neither Tutti nor its records contain Kubernetes' description texts. */
const WITHOUT_DESCRIPTIONS = `grep -P '^[A-Z]+:|\\t<|^  enum:'`

export const SERVER: Group = {
  name: 'server',
  commands: [
    { name: 'version', line: `kubectl version -o json | grep -c gitVersion` },
    { name: 'cluster-info', line: `kubectl cluster-info | sed 's/at .*/at URL/' | head -n 1` },
    {
      name: 'api-versions',
      line: `kubectl api-versions | grep -x 'v1\\|apps/v1\\|batch/v1\\|autoscaling/v[12]\\|policy/v1\\|networking.k8s.io/v1\\|discovery.k8s.io/v1\\|coordination.k8s.io/v1\\|rbac.authorization.k8s.io/v1\\|authorization.k8s.io/v1'`,
    },
    { name: 'api-resources', line: 'kubectl api-resources', differs: { why: MISSING_KINDS, in: ['stdout'] } },
    {
      name: 'api-resources-apps',
      line: 'kubectl api-resources --api-group=apps',
      differs: { why: MISSING_KINDS, in: ['stdout'] },
    },
    { name: 'api-resources-batch', line: 'kubectl api-resources --api-group=batch -o wide' },
    {
      name: 'api-resources-deployments',
      line: 'kubectl api-resources --api-group=apps -o wide | grep deployments',
    },
    { name: 'api-resources-pods', line: `kubectl api-resources -o wide | grep '^pods  *po '` },
    { name: 'explain', line: `kubectl explain deployment | ${WITHOUT_DESCRIPTIONS}` },
    {
      name: 'explain-field',
      line: `kubectl explain pod.spec.containers.livenessProbe.httpGet | ${WITHOUT_DESCRIPTIONS}`,
    },
    {
      name: 'explain-recursive',
      line: `kubectl explain service.spec.ports --recursive | ${WITHOUT_DESCRIPTIONS}`,
    },
    { name: 'explain-missing-field', line: 'kubectl explain pod.nosuch' },
    { name: 'explain-missing-kind', line: 'kubectl explain nosuch' },
    {
      name: 'explain-v2',
      line: `kubectl explain cronjob.spec --output=plaintext-openapiv2 | ${WITHOUT_DESCRIPTIONS}`,
    },
    {
      name: 'ready',
      line: 'kubectl get --raw /readyz; kubectl get --raw /livez; kubectl get --raw /healthz',
    },
    { name: 'namespaces', line: 'kubectl get ns server' },
    { name: 'namespace-yaml', line: 'kubectl get ns server -o yaml' },
    { name: 'namespace-describe', line: 'kubectl describe ns server' },
    { name: 'namespace-default', line: 'kubectl get ns default kube-system -o name' },
    { name: 'namespace-again', line: 'kubectl create namespace server' },
    { name: 'namespace-invalid', line: 'kubectl create namespace A_b' },
    {
      name: 'namespace-with-content',
      line: 'kubectl create ns full && kubectl create cm a -n full && kubectl delete ns full --timeout=40s',
    },
    { name: 'namespace-content-is-gone', line: 'kubectl get cm -n full; kubectl get ns full' },
    { name: 'namespace-default-stays', line: 'kubectl delete ns default' },
    {
      name: 'cluster-role',
      line: 'kubectl create clusterrole compat --verb=get --resource=pods && kubectl get clusterrole compat -o jsonpath={.rules}',
      differs: NO_EFFECT,
    },
    {
      name: 'cluster-role-binding',
      line: 'kubectl create clusterrolebinding compat --clusterrole=compat --user=ann && kubectl delete clusterrole,clusterrolebinding compat',
      differs: NO_EFFECT,
    },
    {
      name: 'priority-class',
      line: 'kubectl create priorityclass compat --value=100 && kubectl get pc compat && kubectl delete pc compat',
    },
  ],
}

const FIRST = `$(kubectl get nodes -o jsonpath='{.items[0].metadata.name}')`

/**
 * The headings of `describe node`. The record's simulated nodes have no pod CIDRs and no provider id, so kubectl would
 * omit three of them.
 */
const DESCRIBED = [
  'Name',
  'Roles',
  'Labels',
  'Annotations',
  'CreationTimestamp',
  'Taints',
  'Unschedulable',
  'Lease',
  'Conditions',
  'Addresses',
  'Capacity',
  'Allocatable',
  'System Info',
  'PodCIDR',
  'PodCIDRs',
  'ProviderID',
  'Allocated resources',
  'Events',
]

export const NODES: Group = {
  name: 'nodes',
  isAlone: true,
  commands: [
    { name: 'get', line: 'kubectl get nodes' },
    { name: 'get-names', line: 'kubectl get nodes -o name' },
    {
      name: 'get-columns',
      line: 'kubectl get nodes -o custom-columns=N:.metadata.name,OS:.status.nodeInfo.operatingSystem,U:.spec.unschedulable',
    },
    { name: 'get-label', line: 'kubectl get nodes -l kubernetes.io/os=linux -o name' },
    {
      name: 'conditions',
      line: `kubectl get nodes -o jsonpath='{range .items[0].status.conditions[*]}{.type}={.status} {end}{"\\n"}'`,
    },
    { name: 'missing', line: 'kubectl get node nosuch' },
    {
      name: 'create-pods',
      line: 'kubectl create deployment web --image=nginx:1.27 --replicas=3 && kubectl rollout status deploy/web --timeout=40s | tail -n 1',
    },
    { name: 'cordon', line: `kubectl cordon ${FIRST}` },
    { name: 'cordon-again', line: `kubectl cordon ${FIRST}` },
    { name: 'cordoned', line: 'kubectl get nodes' },
    { name: 'drain', line: `kubectl drain ${FIRST} --ignore-daemonsets --timeout=50s | sort -u` },
    {
      name: 'drained',
      line: `kubectl rollout status deploy/web --timeout=40s | tail -n 1; kubectl get pods --field-selector spec.nodeName=${FIRST}`,
    },
    { name: 'uncordon', line: `kubectl uncordon ${FIRST}` },
    { name: 'uncordon-again', line: `kubectl uncordon ${FIRST}` },
    {
      name: 'drain-lone-pod',
      line: `kubectl run lone --image=nginx:1.27 && kubectl wait pod/lone --for=condition=Ready --timeout=40s > /dev/null && kubectl drain $(kubectl get pod lone -o jsonpath={.spec.nodeName}) --ignore-daemonsets`,
    },
    {
      name: 'drain-lone-pod-force',
      line: `node=$(kubectl get pod lone -o jsonpath={.spec.nodeName}); kubectl drain $node --ignore-daemonsets --force --timeout=50s | tail -n 1; kubectl uncordon $node`,
    },
    { name: 'drain-missing', line: 'kubectl drain nosuch' },
    { name: 'taint', line: `kubectl taint node ${FIRST} dedicated=db:NoSchedule` },
    { name: 'tainted', line: `kubectl get node ${FIRST} -o jsonpath='{.spec.taints}{"\\n"}'` },
    { name: 'taint-again', line: `kubectl taint node ${FIRST} dedicated=web:NoSchedule` },
    { name: 'taint-invalid', line: `kubectl taint node ${FIRST} dedicated=db:Nosuch` },
    { name: 'untaint', line: `kubectl taint node ${FIRST} dedicated-` },
    { name: 'label', line: `kubectl label node ${FIRST} disk=ssd && kubectl get nodes -l disk=ssd -o name` },
    { name: 'label-remove', line: `kubectl label node ${FIRST} disk-` },
    {
      name: 'describe',
      line: `kubectl describe node ${FIRST} | grep -o '^[A-Z][A-Za-z ]*:' `,
      expected: { stdout: DESCRIBED.map(head => `${head}:\n`).join('') },
    },
    { name: 'delete-pods', line: 'kubectl delete deploy web' },
  ],
}
