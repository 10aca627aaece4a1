/** Invalid commands and manifests: each gets the real server's error message, and changes nothing. */
import { type Group, OWN_ERROR_MESSAGE } from '../command.ts'

const pod = (name: string, spec: string) => `apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec: ${spec}
`
const deployment = (spec: string) => `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec: ${spec}
`
const BOX = 'containers: [{ name: a, image: busybox }]'
const TEMPLATE = `template: { metadata: { labels: { app: web } }, spec: { ${BOX} } }`

export const ERRORS: Group = {
  name: 'errors',
  files: {
    'kind.yaml': 'apiVersion: v1\nkind: Nosuch\nmetadata: { name: a }\n',
    'version.yaml': 'apiVersion: apps/v9\nkind: Deployment\nmetadata: { name: a }\n',
    'no-kind.yaml': 'apiVersion: v1\nmetadata: { name: a }\n',
    'no-name.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {}\n',
    'field.yaml': pod('a', `{ ${BOX}, nosuch: 1 }`),
    'type.yaml': pod('a', `{ ${BOX}, terminationGracePeriodSeconds: soon }`),
    'list-type.yaml': pod('a', '{ containers: { name: a } }'),
    'name.yaml': pod('A_b', `{ ${BOX} }`),
    'no-containers.yaml': pod('a', '{ containers: [] }'),
    'no-image.yaml': pod('a', '{ containers: [{ name: a }, { name: a, image: busybox }] }'),
    'ports.yaml': pod(
      'a',
      '{ containers: [{ name: a, image: busybox, ports: [{ containerPort: 99999 }] }] }',
    ),
    'restart.yaml': pod('a', `{ ${BOX}, restartPolicy: Sometimes }`),
    'volume.yaml': pod(
      'a',
      '{ containers: [{ name: a, image: busybox, volumeMounts: [{ name: x, mountPath: /x }] }] }',
    ),
    'quantity.yaml': pod(
      'a',
      '{ containers: [{ name: a, image: busybox, resources: { limits: { memory: 1Q } } }] }',
    ),
    'requests.yaml': pod(
      'a',
      '{ containers: [{ name: a, image: busybox, resources: { limits: { cpu: 1 }, requests: { cpu: 2 } } }] }',
    ),
    'selector.yaml': deployment(`{ selector: { matchLabels: { app: other } }, ${TEMPLATE} }`),
    'no-selector.yaml': deployment(`{ ${TEMPLATE} }`),
    'never.yaml': deployment(
      `{ selector: { matchLabels: { app: web } }, template: { metadata: { labels: { app: web } }, spec: { ${BOX}, restartPolicy: Never } } }`,
    ),
    'service.yaml': 'apiVersion: v1\nkind: Service\nmetadata: { name: a }\nspec: { ports: [] }\n',
    'service-type.yaml':
      'apiVersion: v1\nkind: Service\nmetadata: { name: a }\nspec: { type: Nosuch, ports: [{ port: 0 }] }\n',
    'schedule.yaml': `apiVersion: batch/v1\nkind: CronJob\nmetadata: { name: a }\nspec: { schedule: often, jobTemplate: { spec: { template: { spec: { restartPolicy: Never, ${BOX} } } } } }\n`,
    'good.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: good }\n',
  },
  commands: [
    { name: 'unknown-kind', line: 'kubectl get nosuch' },
    { name: 'unknown-kind-in-group', line: 'kubectl get nosuch.apps' },
    { name: 'missing', line: 'kubectl get pod nosuch' },
    { name: 'missing-in-group', line: 'kubectl get deployment nosuch' },
    { name: 'missing-namespace', line: 'kubectl create configmap a -n nosuch' },
    { name: 'file-unknown-kind', line: 'kubectl apply -f kind.yaml' },
    { name: 'file-unknown-version', line: 'kubectl apply -f version.yaml' },
    { name: 'file-no-kind', line: 'kubectl apply -f no-kind.yaml' },
    { name: 'file-no-name', line: 'kubectl apply -f no-name.yaml' },
    { name: 'unknown-field', line: 'kubectl apply -f field.yaml' },
    { name: 'unknown-field-warned', line: 'kubectl create -f field.yaml --validate=warn --dry-run=server' },
    {
      name: 'unknown-field-ignored',
      line: 'kubectl create -f field.yaml --validate=ignore --dry-run=server',
    },
    { name: 'unknown-field-server-side', line: 'kubectl apply --server-side -f field.yaml' },
    { name: 'wrong-type', line: 'kubectl apply -f type.yaml', differs: OWN_ERROR_MESSAGE },
    { name: 'wrong-type-list', line: 'kubectl apply -f list-type.yaml', differs: OWN_ERROR_MESSAGE },
    { name: 'invalid-name', line: 'kubectl apply -f name.yaml' },
    { name: 'no-containers', line: 'kubectl apply -f no-containers.yaml' },
    { name: 'no-image', line: 'kubectl apply -f no-image.yaml' },
    { name: 'port-too-high', line: 'kubectl apply -f ports.yaml' },
    { name: 'restart-policy', line: 'kubectl apply -f restart.yaml' },
    { name: 'no-volume', line: 'kubectl apply -f volume.yaml' },
    { name: 'quantity', line: 'kubectl apply -f quantity.yaml', differs: OWN_ERROR_MESSAGE },
    { name: 'requests-above-limits', line: 'kubectl apply -f requests.yaml', differs: OWN_ERROR_MESSAGE },
    { name: 'selector', line: 'kubectl apply -f selector.yaml' },
    { name: 'no-selector', line: 'kubectl apply -f no-selector.yaml' },
    { name: 'restart-never', line: 'kubectl apply -f never.yaml' },
    { name: 'service-no-ports', line: 'kubectl apply -f service.yaml' },
    { name: 'service-type', line: 'kubectl apply -f service-type.yaml' },
    { name: 'schedule', line: 'kubectl apply -f schedule.yaml', differs: OWN_ERROR_MESSAGE },
    { name: 'good-and-bad', line: 'kubectl apply -f good.yaml -f restart.yaml -f kind.yaml' },
    { name: 'good-is-there', line: 'kubectl get cm good -o name' },
    { name: 'create-again', line: 'kubectl create -f good.yaml' },
    {
      name: 'conflict',
      line: `kubectl get cm good -o yaml > old.yaml && kubectl label cm good a=b && kubectl replace -f old.yaml`,
    },
    {
      name: 'other-uid',
      line: `sed 's/uid: .*/uid: 11111111-1111-1111-1111-111111111111/; /resourceVersion/d' old.yaml | kubectl replace -f -`,
    },
    { name: 'delete-missing', line: 'kubectl delete pod nosuch' },
    { name: 'delete-nothing', line: 'kubectl delete' },
    { name: 'nothing-was-made', line: 'kubectl get all' },
    { name: 'no-path', line: 'kubectl get --raw /apis/apps/v1/nosuch' },
    {
      name: 'status-object',
      line: `kubectl create -f good.yaml -v=8 2>&1 | grep -o '{"kind":"Status".*'`,
    },
  ],
}
