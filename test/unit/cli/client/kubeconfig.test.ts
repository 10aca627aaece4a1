/** Merging a cluster into the user's kubeconfig. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parse } from 'yaml'
import { kubeconfigPath, withContext } from '../../../../cli/client/kubeconfig.ts'

const CONTEXT = {
  name: 'tutti-demo',
  server: 'https://127.0.0.1:7700',
  authority: 'PEM',
  token: 'secret',
  namespace: 'prod',
}

test('a new kubeconfig has the context as its current one', () => {
  for (const text of ['', ' \n', '# mine\n'])
    assert.equal(parse(withContext(text, 'config', CONTEXT)), {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        { name: 'tutti-demo', cluster: { server: CONTEXT.server, 'certificate-authority-data': 'UEVN' } },
      ],
      users: [{ name: 'tutti-demo', user: { token: 'secret' } }],
      contexts: [
        { name: 'tutti-demo', context: { cluster: 'tutti-demo', user: 'tutti-demo', namespace: 'prod' } },
      ],
      'current-context': 'tutti-demo',
    })
})

test('other contexts, comments and unknown fields stay, and the same context is replaced', () => {
  const before = withContext(
    `apiVersion: v1
kind: Config
preferences: {}
clusters: null
users:
- name: me # the old one
  user: {client-key: /k}
contexts: []
current-context: other
`,
    'config',
    { ...CONTEXT, token: 'old', namespace: null },
  )
  const after = withContext(before, 'config', CONTEXT)
  const { users, contexts, preferences, ...rest } = parse(after)
  assert.match(after, '# the old one')
  assert.equal(preferences, {})
  assert.equal(rest['current-context'], 'tutti-demo')
  assert.equal(users, [
    { name: 'me', user: { 'client-key': '/k' } },
    { name: 'tutti-demo', user: { token: 'secret' } },
  ])
  assert.is(contexts.length, 1)
})

test('an invalid kubeconfig is rejected', () => {
  for (const text of ['- a\n', 'a: [\n', 'clusters: 3\n'])
    assert.throws(() => withContext(text, '/home/me/.kube/config', CONTEXT), /is not a valid kubeconfig/)
})

test('the path is the first file of KUBECONFIG, and defaults to ~/.kube/config', () => {
  assert.is(kubeconfigPath({ HOME: '/home/me', KUBECONFIG: ':/a:/b' }), '/a')
  assert.is(kubeconfigPath({ HOME: '/home/me' }), '/home/me/.kube/config')
})

test.run()
