/** Every `kubectl create …` subcommand, and the objects that it creates. */
import { type Group, INGRESS_ADDRESSES, NO_EFFECT } from '../command.ts'

const getField = (kind: string, name: string, path = '.spec') =>
  `kubectl get ${kind} ${name} -o jsonpath='{${path}}{"\\n"}'`

export const CREATE: Group = {
  name: 'create',
  files: {
    'a.env': 'A=1\nB=two\n',
    'note.txt': 'a note\n',
    'tls.crt': 'not a certificate\n',
    'tls.key': 'no key\n',
  },
  commands: [
    { name: 'configmap', line: 'kubectl create configmap one --from-literal=a=1 --from-file=note.txt' },
    { name: 'configmap-made', line: getField('cm', 'one', '.data') },
    { name: 'configmap-env', line: 'kubectl create cm two --from-env-file=a.env -o jsonpath={.data}' },
    { name: 'secret', line: 'kubectl create secret generic one --from-literal=password=sesame' },
    { name: 'secret-made', line: getField('secret', 'one', '.type} {.data') },
    {
      name: 'secret-registry',
      line: 'kubectl create secret docker-registry reg --docker-server=r.example --docker-username=u --docker-password=p',
    },
    { name: 'secret-registry-made', line: getField('secret', 'reg', '.type} {.data') },
    { name: 'secret-tls-bad', line: 'kubectl create secret tls cert --cert=tls.crt --key=tls.key' },
    { name: 'get-secrets', line: 'kubectl get secrets' },
    { name: 'describe-secret', line: 'kubectl describe secret one' },
    { name: 'job', line: 'kubectl create job once --image=busybox -- true' },
    { name: 'job-made', line: getField('job', 'once', '.spec.template.spec') },
    { name: 'cronjob', line: `kubectl create cronjob tick --image=busybox --schedule='0 3 * * *' -- true` },
    { name: 'cronjob-made', line: getField('cronjob', 'tick') },
    { name: 'job-from-cronjob', line: 'kubectl create job now --from=cronjob/tick' },
    {
      name: 'deployment-dry',
      line: 'kubectl create deployment web --image=nginx:1.27 --dry-run=client -o yaml',
    },
    {
      name: 'deployment-dry-server',
      line: 'kubectl create deployment web --image=nginx:1.27 --dry-run=server -o yaml',
    },
    { name: 'service-clusterip', line: 'kubectl create service clusterip inner --tcp=80:8080' },
    { name: 'service-headless', line: 'kubectl create service clusterip bare --clusterip=None' },
    { name: 'service-nodeport', line: 'kubectl create service nodeport outer --tcp=80' },
    { name: 'service-loadbalancer', line: 'kubectl create service loadbalancer balanced --tcp=443:8443' },
    {
      name: 'service-externalname',
      line: 'kubectl create service externalname far --external-name example.org',
    },
    {
      name: 'services-made',
      line: `kubectl get svc -o custom-columns=N:.metadata.name,T:.spec.type,P:.spec.ports[*].port,X:.spec.externalName`,
    },
    { name: 'serviceaccount', line: 'kubectl create serviceaccount robot' },
    { name: 'get-serviceaccounts', line: `kubectl get sa -o custom-columns=N:.metadata.name` },
    { name: 'token', line: `kubectl create token robot | tr -dc . | wc -c` },
    { name: 'token-missing', line: 'kubectl create token nosuch' },
    { name: 'quota', line: 'kubectl create quota limit --hard=configmaps=20,cpu=4' },
    { name: 'quota-made', line: getField('quota', 'limit', '.spec') },
    {
      name: 'poddisruptionbudget',
      line: 'kubectl create poddisruptionbudget keep --selector=app=web --min-available=1',
    },
    { name: 'get-poddisruptionbudget', line: 'kubectl get pdb' },
    { name: 'ingress', line: 'kubectl create ingress way --rule=way.example/*=inner:80' },
    { name: 'get-ingress', line: 'kubectl get ingress', differs: INGRESS_ADDRESSES },
    { name: 'ingress-made', line: getField('ingress', 'way') },
    {
      name: 'role',
      line: 'kubectl create role reader --verb=get,list --resource=pods,configmaps',
      differs: NO_EFFECT,
    },
    { name: 'role-made', line: getField('role', 'reader', '.rules') },
    {
      name: 'rolebinding',
      line: 'kubectl create rolebinding readers --role=reader --user=ann --serviceaccount=create:robot',
      differs: NO_EFFECT,
    },
    { name: 'rolebinding-made', line: getField('rolebinding', 'readers', '.roleRef} {.subjects') },
    { name: 'get-rolebindings', line: 'kubectl get rolebindings -o wide' },
    { name: 'no-such-subcommand', line: 'kubectl create nosuch 2>&1 | tail -n 3' },
    { name: 'deployment-no-image', line: 'kubectl create deployment web' },
    { name: 'configmap-twice', line: 'kubectl create configmap one' },
    {
      name: 'delete',
      line: 'kubectl delete job,cronjob,svc,sa,quota,pdb,ingress,role,rolebinding --all -o name | grep -v default | sort',
    },
  ],
}
