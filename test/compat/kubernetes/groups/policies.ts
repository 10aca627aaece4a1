/** Secrets, ConfigMaps, quotas, disruption budgets, autoscalers, claims, network policies and permissions. */
import type { Difference } from '../../command.ts'
import { type Group, OWN_ERROR_MESSAGE } from '../command.ts'

const UNGUARDED: Difference = {
  why: 'a warning names the nodes whose pods have no addresses, and therefore accept connections from anywhere',
  in: ['stderr'],
}

const CLAIM = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`
const POLICY = `apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: closed }
spec: { podSelector: {}, policyTypes: [Ingress] }
`
const SECRET = `apiVersion: v1
kind: Secret
metadata: { name: mixed }
stringData: { plain: text }
data: { coded: dGV4dA== }
`

export const POLICIES: Group = {
  name: 'policies',
  files: {
    'claim.yaml': CLAIM,
    'policy.yaml': POLICY,
    'secret.yaml': SECRET,
    'bad-secret.yaml': SECRET.replace('dGV4dA==', '"%%%"').replace('mixed', 'bad'),
    'fixed.yaml':
      'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: fixed }\nimmutable: true\ndata: { a: "1" }\n',
  },
  commands: [
    {
      name: 'secret',
      line: `kubectl apply -f secret.yaml && kubectl get secret mixed -o jsonpath='{.data}{"\\n"}'`,
    },
    { name: 'secret-bad', line: 'kubectl apply -f bad-secret.yaml', differs: OWN_ERROR_MESSAGE },
    { name: 'secret-type-fixed', line: `kubectl patch secret mixed -p '{"type":"other"}'` },
    {
      name: 'immutable',
      line: `kubectl apply -f fixed.yaml && kubectl patch cm fixed -p '{"data":{"a":"2"}}'`,
    },
    { name: 'quota', line: 'kubectl create quota limit --hard=configmaps=3' },
    {
      name: 'quota-used',
      until: 'kubectl get quota limit -o jsonpath={.status.used} | grep -q .',
      line: 'kubectl get quota; kubectl describe quota limit',
    },
    {
      name: 'quota-exceeded',
      line: 'kubectl create cm two && kubectl create cm three; kubectl create cm four',
    },
    { name: 'quota-delete', line: 'kubectl delete quota limit' },
    { name: 'budget', line: 'kubectl create pdb keep --selector=app=web --min-available=50%' },
    {
      name: 'budget-get',
      until: 'kubectl get pdb keep -o jsonpath={.status.observedGeneration} | grep -q .',
      line: `kubectl get pdb; kubectl describe pdb keep | sed '/^Events:/,$d'`,
    },
    {
      name: 'autoscaler',
      line: 'kubectl create deployment web --image=nginx:1.27 && kubectl autoscale deployment web --max=3 --cpu-percent=50',
    },
    {
      name: 'autoscaler-get',
      line: 'kubectl get hpa',
      differs: { why: 'the autoscaler reports replicas and usage immediately', in: ['stdout'] },
    },
    { name: 'autoscaler-yaml', line: `kubectl get hpa web -o yaml | sed '/^status:/,$d'` },
    { name: 'claim', line: 'kubectl apply -f claim.yaml' },
    { name: 'claim-get', line: 'kubectl get pvc data -o jsonpath={.spec.accessModes}{.spec.resources}' },
    {
      name: 'network-policy',
      line: 'kubectl apply -f policy.yaml && kubectl get netpol && kubectl describe netpol closed',
      differs: UNGUARDED,
    },
    { name: 'can-i', line: 'kubectl auth can-i create pods' },
    { name: 'can-i-all', line: `kubectl auth can-i '*' '*' --all-namespaces` },
    { name: 'can-i-quiet', line: 'kubectl auth can-i get secrets -q' },
    { name: 'can-i-unknown', line: 'kubectl auth can-i get nosuch' },
    { name: 'can-i-subresource', line: 'kubectl auth can-i create pods --subresource=exec' },
    { name: 'can-i-list', line: 'kubectl auth can-i --list | head -n 3' },
    {
      name: 'whoami',
      line: 'kubectl auth whoami | tail -n +2 | cut -d " " -f 1',
    },
    { name: 'lease', line: 'kubectl get leases' },
    { name: 'events', line: 'kubectl events --for deploy/web | head -n 1 | tr -s " "' },
    {
      name: 'events-get',
      line: 'kubectl get events --field-selector involvedObject.kind=Deployment -o custom-columns=R:.reason,M:.message',
    },
    {
      name: 'delete',
      line: 'kubectl delete deploy/web hpa/web pdb/keep netpol/closed pvc/data --wait=false',
    },
  ],
}
