/** The labels of the single container that a fake engine reports. */

export const OWNER = { cluster: 'c', node: 'n' }

export const LABELS = {
  'tutti.cluster': OWNER.cluster,
  'tutti.node': OWNER.node,
  'tutti.pod': 'p1',
  'tutti.pod-name': 'web.1',
  'tutti.container': 'main',
}
