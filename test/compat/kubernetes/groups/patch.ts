/** The four kinds of patch, labels and annotations. */
import { type Group, OWN_ERROR_MESSAGE } from '../command.ts'

const WEB = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 1
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
        - name: web
          image: nginx:1.27
          env: [{ name: COLOR, value: green }, { name: SIZE, value: '1' }]
          ports: [{ containerPort: 80 }]
`

const container = (fields: string) =>
  `{"spec":{"template":{"spec":{"containers":[{"name":"web",${fields}}]}}}}`

const ENV = `kubectl get deploy web -o jsonpath='{..containers[*].name}: {..env}{"\\n"}'`

export const PATCH: Group = {
  name: 'patch',
  files: { 'web.yaml': WEB, 'patch.yaml': 'spec:\n  replicas: 4\n' },
  commands: [
    { name: 'create', line: 'kubectl apply -f web.yaml' },
    {
      name: 'strategic',
      line: `kubectl patch deploy web -p '${container('"env":[{"name":"SIZE","value":"2"}]')}'`,
    },
    { name: 'strategic-merged', line: ENV },
    {
      name: 'strategic-delete',
      line: `kubectl patch deploy web -p '${container('"env":[{"name":"SIZE","$patch":"delete"}]')}'`,
    },
    { name: 'strategic-deleted', line: ENV },
    {
      name: 'strategic-replace',
      line: `kubectl patch deploy web -p '${container('"env":[{"$patch":"replace"},{"name":"A","value":"1"}]')}'`,
    },
    { name: 'strategic-replaced', line: ENV },
    {
      name: 'strategic-second',
      line: `kubectl patch deploy web -p '{"spec":{"template":{"spec":{"containers":[{"name":"log","image":"busybox"}]}}}}'`,
    },
    { name: 'strategic-has-both', line: ENV },
    { name: 'same', line: `kubectl patch deploy web -p '{"spec":{"replicas":1}}' | cut -d ' ' -f 1,2` },
    { name: 'from-file', line: 'kubectl patch deploy web --patch-file patch.yaml' },
    {
      name: 'merge',
      line: `kubectl patch deploy web --type=merge -p '{"spec":{"replicas":2,"paused":null}}'`,
    },
    {
      name: 'merge-replaces-lists',
      line: `kubectl patch deploy web --type=merge -p '${container('"image":"nginx:1.28"')}'`,
    },
    { name: 'merged', line: ENV },
    {
      name: 'json',
      line: `kubectl patch deploy web --type=json -p '[{"op":"replace","path":"/spec/replicas","value":3}]'`,
    },
    {
      name: 'json-add',
      line: `kubectl patch deploy web --type=json -p '[{"op":"test","path":"/spec/replicas","value":3},{"op":"add","path":"/metadata/labels","value":{"a":"b"}}]'`,
    },
    {
      name: 'json-test-fails',
      line: `kubectl patch deploy web --type=json -p '[{"op":"test","path":"/spec/replicas","value":9}]'`,
    },
    {
      name: 'json-no-path',
      line: `kubectl patch deploy web --type=json -p '[{"op":"remove","path":"/spec/nosuch"}]'`,
    },
    {
      name: 'scale',
      line: `kubectl patch deploy web --subresource=scale --type=merge -p '{"spec":{"replicas":1}}'`,
    },
    {
      name: 'patched',
      line: `kubectl get deploy web -o jsonpath='{.spec.replicas} {.metadata.labels}{"\\n"}'`,
    },
    {
      name: 'wrong-type',
      line: `kubectl patch deploy web -p '{"spec":{"replicas":"many"}}'`,
      differs: OWN_ERROR_MESSAGE,
    },
    { name: 'invalid', line: `kubectl patch deploy web -p '{"spec":{"replicas":-2}}'` },
    {
      name: 'immutable',
      line: `kubectl patch deploy web -p '{"spec":{"selector":{"matchLabels":{"b":"c"}}}}'`,
    },
    {
      name: 'unknown-field',
      line: `kubectl patch deploy web -p '{"spec":{"nosuch":1}}' | cut -d ' ' -f 1,2`,
    },
    { name: 'not-json', line: `kubectl patch deploy web -p '{'` },
    { name: 'missing', line: `kubectl patch deploy nosuch -p '{}'` },
    { name: 'other-name', line: `kubectl patch deploy web -p '{"metadata":{"name":"other"}}'` },
    {
      name: 'old-version',
      line: `kubectl patch deploy web -p '{"metadata":{"resourceVersion":"1"}}'`,
    },
    {
      name: 'dry-run',
      line: `kubectl patch deploy web -p '{"spec":{"replicas":7}}' --dry-run=server -o jsonpath={.spec.replicas}`,
    },
    { name: 'label', line: 'kubectl label deploy web tier=front size=s' },
    { name: 'label-again', line: 'kubectl label deploy web tier=back' },
    { name: 'label-same', line: 'kubectl label deploy web tier=front' },
    { name: 'label-overwrite', line: 'kubectl label deploy web tier=back --overwrite' },
    { name: 'label-remove', line: 'kubectl label deploy web size-' },
    { name: 'label-remove-again', line: 'kubectl label deploy web size-' },
    { name: 'label-list', line: 'kubectl label deploy web --list | sort' },
    { name: 'label-invalid', line: `kubectl label deploy web 'a b=c'` },
    { name: 'label-invalid-value', line: `kubectl label deploy web a='b c'` },
    { name: 'label-missing', line: 'kubectl label deploy nosuch a=b' },
    { name: 'label-all', line: 'kubectl label deploy --all a=c --overwrite' },
    { name: 'annotate', line: `kubectl annotate deploy web note='some text'` },
    { name: 'annotate-again', line: 'kubectl annotate deploy web note=other' },
    { name: 'annotate-remove', line: 'kubectl annotate deploy web note-' },
    { name: 'delete', line: 'kubectl delete deploy web --cascade=foreground --timeout=40s' },
  ],
}
