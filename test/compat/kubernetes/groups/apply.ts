/** Manifests: client-side and server-side apply, diff, edit and replace. */
import type { Group } from '../command.ts'

const web = (replicas: number, image: string, more = '') => `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app: web }
spec:
  replicas: ${replicas}
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: ${image}
${more}`

const SERVICE = `apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: { app: web }
  ports:
    - port: 80
      targetPort: 8080
`

const config = (text: string) => `apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
data:
  ${text}
`

const KUSTOMIZATION = `namePrefix: k-
labels:
  - pairs: { tier: front }
resources: [settings.yaml]
`

export const APPLY: Group = {
  name: 'apply',
  files: {
    'web.yaml': web(2, 'nginx:1.27'),
    'web-3.yaml': web(3, 'nginx:1.28'),
    'web-env.yaml': web(3, 'nginx:1.28', '          env: [{ name: COLOR, value: green }]\n'),
    'all.yaml': `${web(2, 'nginx:1.27')}---\n${SERVICE}---\n${config('color: red')}`,
    'settings.yaml': config('color: blue'),
    'settings-more.yaml': config('size: large'),
    'kustomization.yaml': KUSTOMIZATION,
    'empty.yaml': '',
    'broken.yaml': 'apiVersion: v1\nkind: [\n',
  },
  commands: [
    { name: 'diff-new', line: 'kubectl diff -f settings.yaml | tail -n +4' },
    { name: 'dry-run-client', line: 'kubectl apply -f web.yaml --dry-run=client' },
    { name: 'dry-run-server', line: 'kubectl apply -f web.yaml --dry-run=server' },
    { name: 'dry-run-left-nothing', line: 'kubectl get deploy web' },
    { name: 'apply', line: 'kubectl apply -f web.yaml' },
    { name: 'apply-unchanged', line: 'kubectl apply -f web.yaml' },
    { name: 'get-yaml', line: `kubectl get deploy web -o yaml | sed '/^status:/,$d'` },
    { name: 'diff-none', line: 'kubectl diff -f web.yaml' },
    { name: 'diff', line: 'kubectl diff -f web-3.yaml | tail -n +4' },
    { name: 'apply-changed', line: 'kubectl apply -f web-3.yaml' },
    { name: 'changed', line: `kubectl get deploy web -o jsonpath='{.spec.replicas} {..image}{"\\n"}'` },
    { name: 'apply-env', line: 'kubectl apply -f web-env.yaml -o name' },
    { name: 'env-is-set', line: `kubectl get deploy web -o jsonpath='{..env}{"\\n"}'` },
    { name: 'apply-without-env', line: 'kubectl apply -f web-3.yaml' },
    { name: 'env-is-gone', line: `kubectl get deploy web -o jsonpath='{..env}{"\\n"}'` },
    { name: 'view-last-applied', line: 'kubectl apply view-last-applied deploy/web' },
    { name: 'apply-several', line: 'kubectl apply -f all.yaml' },
    { name: 'apply-several-again', line: 'kubectl apply -f all.yaml' },
    { name: 'get-several', line: 'kubectl get -f all.yaml -o name' },
    { name: 'delete-several', line: 'kubectl delete -f all.yaml' },
    { name: 'delete-several-again', line: 'kubectl delete -f all.yaml' },
    {
      name: 'create-then-apply',
      line: 'kubectl create -f settings.yaml && kubectl apply -f settings-more.yaml',
    },
    { name: 'both-fields', line: 'kubectl get cm settings -o yaml' },
    { name: 'apply-prune', line: 'kubectl apply -f settings.yaml --prune -l nosuch=label' },
    { name: 'replace', line: 'kubectl replace -f settings.yaml' },
    { name: 'replaced', line: `kubectl get cm settings -o jsonpath='{.data}{"\\n"}'` },
    { name: 'replace-force', line: 'kubectl replace --force -f settings.yaml' },
    { name: 'replace-missing', line: 'kubectl replace -f web.yaml' },
    { name: 'edit', line: `KUBE_EDITOR='sed -i s/blue/green/' kubectl edit configmap settings` },
    { name: 'edited', line: `kubectl get cm settings -o jsonpath='{.data}{"\\n"}'` },
    { name: 'edit-nothing', line: 'KUBE_EDITOR=true kubectl edit configmap settings' },
    {
      name: 'edit-invalid',
      line: `KUBE_EDITOR='sed -i s/green/[1]/' kubectl edit configmap settings 2>&1 | sed 's/HOME.*//; s/"[^"]*kubectl-edit[^"]*"/FILE/'`,
    },
    { name: 'kustomize', line: 'kubectl apply -k .' },
    { name: 'kustomized', line: 'kubectl get cm -l tier=front' },
    { name: 'delete-kustomize', line: 'kubectl delete -k .' },
    { name: 'apply-stdin', line: 'kubectl apply -f - < settings.yaml' },
    { name: 'apply-empty', line: 'kubectl apply -f empty.yaml' },
    { name: 'apply-broken', line: 'kubectl apply -f broken.yaml' },
    { name: 'apply-no-file', line: 'kubectl apply -f nosuch.yaml' },
  ],
}

export const SERVER_SIDE: Group = {
  name: 'server-side',
  files: {
    'web.yaml': web(2, 'nginx:1.27'),
    'web-3.yaml': web(3, 'nginx:1.27'),
    'web-env.yaml': web(3, 'nginx:1.27', '          env: [{ name: COLOR, value: green }]\n'),
    'image.yaml': web(2, 'nginx:1.28').replace('  replicas: 2\n', ''),
    'settings.yaml': config('color: blue'),
    'settings-more.yaml': config('size: large'),
  },
  commands: [
    { name: 'apply', line: 'kubectl apply --server-side -f web.yaml' },
    { name: 'apply-again', line: 'kubectl apply --server-side -f web.yaml' },
    {
      name: 'managed-fields',
      line: `kubectl get deploy web -o yaml --show-managed-fields | sed -n '/managedFields/,/subresource\\|^  name:/p' | head -n 23`,
    },
    { name: 'conflict', line: 'kubectl apply --server-side --field-manager=other -f web-3.yaml' },
    {
      name: 'force',
      line: 'kubectl apply --server-side --field-manager=other --force-conflicts -f web-3.yaml',
    },
    { name: 'forced', line: `kubectl get deploy web -o jsonpath='{.spec.replicas}{"\\n"}'` },
    { name: 'first-conflicts-now', line: 'kubectl apply --server-side -f web.yaml' },
    { name: 'shared-fields', line: 'kubectl apply --server-side -f web-3.yaml' },
    { name: 'scale-takes-over', line: 'kubectl scale deploy web --replicas=1' },
    { name: 'conflict-with-scale', line: 'kubectl apply --server-side -f web.yaml' },
    { name: 'two-conflicts', line: 'kubectl apply --server-side --field-manager=third -f image.yaml' },
    { name: 'create-config', line: 'kubectl apply --server-side -f settings.yaml' },
    { name: 'other-key', line: 'kubectl apply --server-side --field-manager=other -f settings-more.yaml' },
    { name: 'both-keys', line: `kubectl get cm settings -o jsonpath='{.data}{"\\n"}'` },
    { name: 'own-key-removed', line: 'kubectl apply --server-side -f settings-more.yaml' },
    { name: 'one-key-left', line: `kubectl get cm settings -o jsonpath='{.data}{"\\n"}'` },
    {
      name: 'dry-run',
      line: 'kubectl apply --server-side --dry-run=server -f settings.yaml -o jsonpath={.data}',
    },
    { name: 'diff', line: 'kubectl diff --server-side -f settings.yaml | tail -n +4' },
    {
      name: 'client-side-then-server-side',
      line: 'kubectl delete cm settings && kubectl apply -f settings.yaml && kubectl apply --server-side -f settings-more.yaml',
    },
    { name: 'migrated', line: `kubectl get cm settings -o jsonpath='{.data}{"\\n"}'` },
    { name: 'delete', line: 'kubectl delete deploy/web cm/settings' },
  ],
}
