/** Services of every type, their endpoints, and ingresses. */
import { type Group, INGRESS_ADDRESSES, NO_ADDRESS } from '../command.ts'

const SERVICE = (name: string, more: string) => `apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec: ${more}
`

export const SERVICES: Group = {
  name: 'services',
  files: {
    'two-ports.yaml': SERVICE(
      'two',
      '{ selector: { app: web }, ports: [{ name: http, port: 80, targetPort: http }, { name: tls, port: 443, protocol: TCP }] }',
    ),
    'unnamed-ports.yaml': SERVICE('bad', '{ ports: [{ port: 80 }, { port: 81 }] }'),
    'node-port.yaml': SERVICE(
      'outer',
      '{ type: NodePort, selector: { app: web }, ports: [{ port: 80, nodePort: 30080 }] }',
    ),
    'node-port-low.yaml': SERVICE('low', '{ type: NodePort, ports: [{ port: 80, nodePort: 80 }] }'),
    'outside.yaml': `${SERVICE('outside', '{ ports: [{ port: 80 }] }')}---
apiVersion: v1
kind: Endpoints
metadata: { name: outside }
subsets: [{ addresses: [{ ip: 192.0.2.7 }], ports: [{ port: 8080 }] }]
`,
  },
  commands: [
    { name: 'create-pods', line: 'kubectl create deployment web --image=nginx:1.27 --replicas=2 --port=80' },
    { name: 'pods-ready', line: 'kubectl rollout status deployment/web --timeout=40s | tail -n 1' },
    { name: 'expose', line: 'kubectl expose deployment web' },
    { name: 'expose-again', line: 'kubectl expose deployment web --port=80' },
    { name: 'expose-missing', line: 'kubectl expose deployment nosuch --port=80' },
    {
      name: 'expose-node-port',
      line: 'kubectl expose deployment web --name=wide --port=8080 --target-port=80 --type=NodePort',
    },
    { name: 'get', line: 'kubectl get service web' },
    { name: 'get-wide', line: 'kubectl get svc web -o wide' },
    { name: 'get-node-port', line: `kubectl get svc wide | sed 's/:3[0-9]*/:PORT/'` },
    { name: 'yaml', line: 'kubectl get svc web -o yaml' },
    { name: 'describe', line: 'kubectl describe svc web', differs: NO_ADDRESS },
    {
      name: 'endpoints',
      until: 'kubectl get endpoints web',
      line: 'kubectl get endpoints web',
      differs: NO_ADDRESS,
    },
    {
      name: 'endpoints-ports',
      line: `kubectl get ep web -o jsonpath='{.subsets[*].ports}{"\\n"}'`,
      differs: NO_ADDRESS,
    },
    {
      name: 'endpoint-slices',
      line: 'kubectl get endpointslices -l kubernetes.io/service-name=web',
      differs: NO_ADDRESS,
    },
    {
      name: 'endpoint-slice',
      line: `kubectl get endpointslices -l kubernetes.io/service-name=web -o jsonpath='{.items[0].ports} {.items[0].endpoints[*].conditions}{"\\n"}'`,
      differs: NO_ADDRESS,
    },
    { name: 'two-ports', line: 'kubectl apply -f two-ports.yaml && kubectl get svc two' },
    { name: 'unnamed-ports', line: 'kubectl apply -f unnamed-ports.yaml' },
    { name: 'node-port', line: 'kubectl apply -f node-port.yaml && kubectl get svc outer' },
    { name: 'node-port-taken', line: `sed 's/outer/again/' node-port.yaml | kubectl apply -f -` },
    { name: 'node-port-low', line: 'kubectl apply -f node-port-low.yaml' },
    { name: 'own-endpoints', line: 'kubectl apply -f outside.yaml && kubectl get endpoints outside -o yaml' },
    { name: 'set-selector', line: 'kubectl set selector svc web app=other' },
    {
      name: 'no-endpoints',
      until: '! kubectl get endpoints web -o jsonpath={.subsets} | grep -q .',
      line: 'kubectl get endpoints web',
    },
    { name: 'address-is-fixed', line: `kubectl patch svc web -p '{"spec":{"clusterIP":"10.96.99.99"}}'` },
    {
      name: 'ingress',
      line: `kubectl create ingress way --class=any --rule='web.example/path*=web:80,tls=cert'`,
    },
    { name: 'ingress-get', line: 'kubectl get ingress', differs: INGRESS_ADDRESSES },
    {
      name: 'ingress-describe',
      line: `kubectl describe ingress way | sed '/^Events:/,$d'`,
      differs: INGRESS_ADDRESSES,
    },
    { name: 'delete', line: 'kubectl delete svc web wide two outer outside' },
    {
      name: 'endpoints-go-with-it',
      until: '! kubectl get endpoints -o name | grep -q .',
      line: 'kubectl get endpoints',
    },
    { name: 'delete-rest', line: 'kubectl delete deploy/web ingress/way' },
  ],
}
