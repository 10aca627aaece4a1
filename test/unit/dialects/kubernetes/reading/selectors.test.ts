/** Label and field selectors, with kube-apiserver's error messages. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseFieldSelector } from '../../../../../node/dialects/kubernetes/selectors/field-selector.ts'
import { parseLabelSelector } from '../../../../../node/dialects/kubernetes/selectors/label-selector.ts'

const PODS = { group: '', version: 'v1', kind: 'Pod', plural: 'pods', isNamespaced: true }
const SERVICES = { ...PODS, kind: 'Service', plural: 'services' }
const LEASES = { ...PODS, group: 'coordination.k8s.io', kind: 'Lease', plural: 'leases' }

test('a label selector supports all operators', () => {
  const labels = { app: 'web', tier: 'front', 'example.org/size': '12', empty: '' }
  const selectors = {
    '': true,
    app: true,
    '!app': false,
    '!other': true,
    'app=web': true,
    'app == web , tier=front': true,
    'app!=web': false,
    'other!=web': true,
    'app in (api, web)': true,
    'app notin (api,web)': false,
    'other notin (a)': true,
    'other in (a)': false,
    'empty=': true,
    'empty in (,a)': true,
    'example.org/size>11': true,
    'example.org/size<12': false,
    'app>1': false,
    'tier in (in, notin, front)': true,
  }
  for (const [text, isMet] of Object.entries(selectors))
    assert.is(parseLabelSelector(text)(labels), isMet, text)
})

test('a label selector syntax error names the invalid token', () => {
  const errors = {
    'app in': "unable to parse requirement: found '' expected: '('",
    'app web': "unable to parse requirement: found 'web', expected: in, notin, =, ==, !=, >, <",
    'app,': "found '', expected: identifier after ','",
    ',': "found ',', expected: !, identifier, or 'end of string'",
    'app=web tier': "found 'tier', expected: ',' or 'end of string'",
    'size>big': 'unable to parse requirement: values[0]: Invalid value: "big": must be an integer',
  }
  for (const [text, message] of Object.entries(errors))
    assert.throws(
      () => parseLabelSelector(text),
      (thrown: Error) => thrown.message === message,
      text,
    )
  assert.throws(
    () => parseLabelSelector('a/b/c=1'),
    /Invalid value: "a\/b\/c": a qualified name must consist/,
  )
  assert.throws(
    () => parseLabelSelector('app=-'),
    /Invalid value: "-": a valid label must be an empty string/,
  )
})

test('a field selector compares fields, also absent ones', () => {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web-1', namespace: 'prod' },
    spec: { nodeName: 'ash' },
    status: { phase: 'Running' },
  }
  const selectors = {
    'metadata.name=web-1': true,
    'metadata.namespace!=prod': false,
    'spec.nodeName==ash,status.phase=Running': true,
    'spec.nodeName=': false,
    'status.podIP=': true,
    'spec.hostNetwork=false': true,
    'metadata.name=web\\,1': false,
  }
  for (const [text, isMet] of Object.entries(selectors))
    assert.is(parseFieldSelector(text, PODS)(pod), isMet, text)
})

test('unsupported field labels for a kind, and malformed field selectors, are rejected', () => {
  const errorOf = (text: string, kind = PODS): string => {
    try {
      parseFieldSelector(text, kind)
      return 'none'
    } catch (thrown) {
      return (thrown as Error).message
    }
  }
  assert.is(errorOf('spec.type=NodePort', SERVICES), 'none')
  assert.is(errorOf('spec.type=NodePort'), 'field label not supported: spec.type')
  assert.is(
    errorOf('spec.type=NodePort', LEASES),
    '"spec.type" is not a known field selector: only "metadata.name", "metadata.namespace"',
  )
  assert.is(errorOf('nonsense'), "invalid selector: 'nonsense'; can't understand 'nonsense'")
  assert.is(errorOf('metadata.name=a=b'), 'invalid field selector: unescaped character in value: 61')
  assert.is(errorOf('metadata.name=a\\b'), 'invalid field selector: invalid escape sequence: \\b')
})

test.run()
