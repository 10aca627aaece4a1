/** The lifecycle of a Deployment: create, scale, update, roll back and delete. */
import type { Group } from '../command.ts'

const DONE = 'kubectl rollout status deployment/web --timeout=40s | tail -n 1'
/**
 * Pods of an earlier update may still be terminating. Their number depends on timing, and `kubectl delete -l` lists
 * them too.
 */
const NONE_TERMINATING =
  '! kubectl get pods -l app=web -o jsonpath={.items[*].metadata.deletionTimestamp} | grep -q .'
/** While a pod is being rebalanced, its replacement exists as well. */
const TWO_PODS = 'test "$(kubectl get pods -l app=web -o name | wc -l)" = 2'

export const DEPLOYMENTS: Group = {
  name: 'deployments',
  commands: [
    { name: 'create', line: 'kubectl create deployment web --image=nginx:1.27 --replicas=3 --port=80' },
    { name: 'create-again', line: 'kubectl create deployment web --image=nginx:1.27' },
    { name: 'status', line: DONE },
    { name: 'get', line: 'kubectl get deployments' },
    { name: 'get-wide', line: 'kubectl get deploy web -o wide' },
    { name: 'get-yaml', line: 'kubectl get deploy web -o yaml' },
    { name: 'get-replica-sets', line: 'kubectl get rs' },
    { name: 'get-replica-sets-wide', line: 'kubectl get replicasets -o wide' },
    { name: 'get-replica-set-yaml', line: 'kubectl get rs -l app=web -o yaml' },
    { name: 'get-pods', line: 'kubectl get pods' },
    { name: 'get-all', line: 'kubectl get all' },
    { name: 'describe', line: `kubectl describe deployment web | sed '/^Events:/,$d'` },
    { name: 'describe-replica-set', line: `kubectl describe rs -l app=web | sed '/^Events:/,$d'` },
    { name: 'scale', line: 'kubectl scale deployment web --replicas=5' },
    { name: 'scale-expected', line: 'kubectl scale deploy/web --replicas=2 --current-replicas=5' },
    { name: 'scale-unexpected', line: 'kubectl scale deploy/web --replicas=9 --current-replicas=5' },
    { name: 'scale-negative', line: 'kubectl scale deploy/web --replicas=-1' },
    { name: 'scale-missing', line: 'kubectl scale deploy/nosuch --replicas=1' },
    {
      name: 'scaled',
      line: `${DONE}; until kubectl get deploy web -o jsonpath={.status.replicas} | grep -qx 2; do sleep 0.1; done; kubectl get deploy web`,
    },
    { name: 'set-image', line: 'kubectl set image deployment/web nginx=nginx:1.28' },
    { name: 'set-image-same', line: 'kubectl set image deployment/web nginx=nginx:1.28' },
    { name: 'set-image-no-container', line: 'kubectl set image deployment/web nosuch=nginx:1.28' },
    { name: 'set-image-status', line: DONE },
    { name: 'image-is-set', line: `kubectl get deploy web -o jsonpath='{..image}{"\\n"}'` },
    {
      name: 'replica-sets-after-update',
      line: `kubectl get rs -o custom-columns=WANTED:.spec.replicas,IMAGE:..image --sort-by=.spec.replicas`,
    },
    { name: 'history', line: 'kubectl rollout history deployment/web' },
    { name: 'history-revision', line: 'kubectl rollout history deployment/web --revision=1' },
    { name: 'history-revision-missing', line: 'kubectl rollout history deployment/web --revision=9' },
    {
      name: 'annotate-cause',
      line: `kubectl annotate deploy web kubernetes.io/change-cause='version 1.28'`,
    },
    { name: 'undo', line: 'kubectl rollout undo deployment/web' },
    { name: 'undo-status', line: DONE },
    { name: 'image-is-undone', line: `kubectl get deploy web -o jsonpath='{..image}{"\\n"}'` },
    { name: 'history-after-undo', line: 'kubectl rollout history deployment/web' },
    { name: 'undo-to-revision', line: 'kubectl rollout undo deployment/web --to-revision=2' },
    { name: 'undo-to-missing-revision', line: 'kubectl rollout undo deployment/web --to-revision=9' },
    { name: 'undo-to-current', line: 'kubectl rollout undo deployment/web --to-revision=4' },
    { name: 'undone-status', line: DONE },
    { name: 'pause', line: 'kubectl rollout pause deployment/web' },
    { name: 'pause-again', line: 'kubectl rollout pause deployment/web' },
    { name: 'set-env', line: 'kubectl set env deployment/web COLOR=green SIZE=2' },
    { name: 'set-env-list', line: 'kubectl set env deployment/web --list' },
    { name: 'set-env-remove', line: 'kubectl set env deployment/web SIZE-' },
    { name: 'undo-paused', line: 'kubectl rollout undo deployment/web' },
    { name: 'restart-paused', line: 'kubectl rollout restart deployment/web' },
    { name: 'resume', line: 'kubectl rollout resume deployment/web' },
    { name: 'resume-again', line: 'kubectl rollout resume deployment/web' },
    { name: 'resumed-status', line: DONE },
    {
      name: 'set-resources',
      line: 'kubectl set resources deployment web --limits=cpu=200m,memory=64Mi --requests=cpu=10m,memory=16Mi',
    },
    { name: 'resources-are-set', line: `kubectl get deploy web -o jsonpath='{..resources}{"\\n"}'` },
    { name: 'restart', line: 'kubectl rollout restart deployment/web' },
    { name: 'restart-status', line: DONE },
    { name: 'wait-available', line: 'kubectl wait deploy/web --for=condition=Available --timeout=20s' },
    {
      name: 'wait-jsonpath',
      line: `kubectl wait deploy/web --for=jsonpath='{.spec.replicas}'=2 --timeout=20s`,
    },
    { name: 'wait-in-vain', line: 'kubectl wait deploy/web --for=condition=Nosuch --timeout=1s' },
    { name: 'status-missing', line: 'kubectl rollout status deployment/nosuch' },
    { name: 'status-wrong-kind', line: 'kubectl rollout status service/nosuch' },
    // The minimum equals the maximum, so that load on the machine cannot add pods during the test.
    {
      name: 'autoscale',
      line: 'kubectl autoscale deployment web --min=2 --max=2 --cpu-percent=80',
    },
    { name: 'autoscale-again', line: 'kubectl autoscale deployment web --max=4' },
    { name: 'delete-autoscaler', line: 'kubectl delete hpa web' },
    {
      name: 'pod-is-replaced',
      until: `${NONE_TERMINATING} && ${TWO_PODS}`,
      // Other groups change the load of the nodes, so a replacement pod may appear between the condition and this line.
      line: 'kubectl delete pod -l app=web --wait=false | sed -n 1,2p',
    },
    {
      name: 'replaced-status',
      until: NONE_TERMINATING,
      line: `${DONE}; kubectl get deploy web`,
    },
    { name: 'delete', line: 'kubectl delete deployment web' },
    { name: 'delete-again', line: 'kubectl delete deployment web' },
    { name: 'delete-missing-ignored', line: 'kubectl delete deployment web --ignore-not-found' },
    {
      name: 'pods-are-gone',
      line: 'kubectl wait pod -l app=web --for=delete --timeout=40s > /dev/null 2>&1; kubectl get all',
    },
  ],
}
