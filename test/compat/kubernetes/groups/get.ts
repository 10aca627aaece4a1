/** `kubectl get` with every output format and every kind of selector. */
import type { Group } from '../command.ts'

const configMap = (name: string, labels: string, size: number) => `apiVersion: v1
kind: ConfigMap
metadata: { name: ${name}, labels: { ${labels} } }
data: { size: '${size}' }
`

/** Returns a shell loop that waits for a match. `found` is grep's pattern, followed by the file. */
const until = (found: string): string => `until grep -qs ${found}; do sleep 0.1; done`

export const GET: Group = {
  name: 'get',
  files: {
    'three.yaml': [
      configMap('ant', 'tier: front, color: red', 3),
      configMap('bee', 'tier: front', 1),
      configMap('cat', 'tier: back', 2),
    ].join('---\n'),
    'columns.txt': 'NAME          SIZE\n.metadata.name .data.size\n',
    'template.txt': '{{range .items}}{{.metadata.name}}={{.data.size}} {{end}}{{"\\n"}}',
  },
  commands: [
    { name: 'empty', line: 'kubectl get pods' },
    { name: 'empty-yaml', line: 'kubectl get pods -o yaml' },
    { name: 'empty-name', line: 'kubectl get pods -o name' },
    { name: 'create', line: 'kubectl create -f three.yaml' },
    { name: 'table', line: 'kubectl get cm -l tier' },
    { name: 'no-headers', line: 'kubectl get cm -l tier --no-headers' },
    { name: 'labels', line: 'kubectl get cm -l tier --show-labels' },
    { name: 'label-columns', line: 'kubectl get cm -l tier -L tier,color' },
    { name: 'kind', line: 'kubectl get cm/ant --show-kind' },
    { name: 'names', line: 'kubectl get cm -l tier -o name' },
    { name: 'yaml', line: 'kubectl get cm ant -o yaml' },
    { name: 'json', line: 'kubectl get cm ant -o json' },
    { name: 'json-list', line: 'kubectl get cm -l tier=front -o json' },
    { name: 'several-yaml', line: 'kubectl get cm/ant cm/bee -o yaml' },
    {
      name: 'jsonpath',
      line: `kubectl get cm -l tier -o jsonpath='{range .items[*]}{.metadata.name}:{.data.size} {end}'`,
    },
    {
      name: 'jsonpath-filter',
      line: `kubectl get cm -o jsonpath='{.items[?(@.data.size=="2")].metadata.name}'`,
    },
    { name: 'jsonpath-bad', line: `kubectl get cm -o jsonpath='{.items[}'` },
    { name: 'go-template', line: `kubectl get cm ant -o go-template='{{.data.size}}{{"\\n"}}'` },
    { name: 'go-template-file', line: 'kubectl get cm -l tier -o go-template-file=template.txt' },
    {
      name: 'columns',
      line: 'kubectl get cm -l tier -o custom-columns=NAME:.metadata.name,SIZE:.data.size,NONE:.nosuch',
    },
    { name: 'columns-file', line: 'kubectl get cm -l tier -o custom-columns-file=columns.txt' },
    { name: 'format-unknown', line: 'kubectl get cm -o nosuch' },
    { name: 'sorted', line: 'kubectl get cm -l tier --sort-by=.data.size' },
    { name: 'label-equal', line: 'kubectl get cm -l tier=front -o name' },
    { name: 'label-unequal', line: 'kubectl get cm -l tier,tier!=front -o name' },
    { name: 'label-in', line: `kubectl get cm -l 'tier in (front, back),color' -o name` },
    { name: 'label-not-in', line: `kubectl get cm -l 'tier,tier notin (front)' -o name` },
    { name: 'label-absent', line: `kubectl get cm -l 'tier,!color' -o name` },
    { name: 'label-none', line: 'kubectl get cm -l tier=nosuch' },
    { name: 'label-bad', line: `kubectl get cm -l 'tier=='=` },
    { name: 'field', line: 'kubectl get cm --field-selector metadata.name=bee -o name' },
    { name: 'field-unequal', line: 'kubectl get cm -l tier --field-selector metadata.name!=bee -o name' },
    { name: 'field-unknown', line: 'kubectl get cm --field-selector data.size=1' },
    { name: 'chunks', line: 'kubectl get cm -l tier --chunk-size=1 -o name' },
    { name: 'one-by-name', line: 'kubectl get cm bee' },
    { name: 'two-by-name', line: 'kubectl get cm bee ant' },
    { name: 'one-missing', line: 'kubectl get cm bee nosuch' },
    { name: 'missing-ignored', line: 'kubectl get cm nosuch --ignore-not-found' },
    { name: 'several-kinds', line: 'kubectl get cm,secrets -l tier' },
    { name: 'namespaces', line: `kubectl get cm -A -l tier=back --field-selector metadata.namespace=get` },
    { name: 'other-namespace', line: 'kubectl get cm -n nosuch' },
    { name: 'raw', line: 'kubectl get --raw /api/v1/namespaces/get/configmaps/ant' },
    { name: 'raw-missing', line: 'kubectl get --raw /api/v1/namespaces/get/configmaps/nosuch' },
    { name: 'raw-no-path', line: 'kubectl get --raw /nosuch' },
    { name: 'full-kind', line: 'kubectl get configmaps.v1. ant -o name' },
    {
      name: 'watch',
      line: `kubectl get cm -l tier --watch --output-watch-events > seen & ${until('cat seen')}; (kubectl label cm ant color=blue; kubectl delete cm cat) > out; ${until('DELETED seen')}; kill $!; cat seen out`,
    },
    {
      name: 'watch-only',
      line: `kubectl get cm --watch-only -o name -v=6 > seen 2> log & ${until("'watch=true.* 200 OK' log")}; (kubectl annotate cm ant note=x; kubectl create cm dog) > out; ${until('dog seen')}; kill $!; cat seen out`,
    },
    { name: 'describe', line: 'kubectl describe cm ant' },
    { name: 'describe-prefix', line: 'kubectl describe cm be' },
    { name: 'describe-missing', line: 'kubectl describe cm nosuch' },
    { name: 'delete-label', line: 'kubectl delete cm -l tier' },
    { name: 'delete-label-none', line: 'kubectl delete cm -l tier' },
    {
      name: 'delete-all',
      line: 'kubectl create cm x; kubectl delete cm x --dry-run=server; kubectl delete cm x -o name',
    },
  ],
}
