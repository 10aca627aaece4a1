/**
 * Escapes control and bidirectional characters in all text that the page renders. Much of that text is untrusted, such
 * as log lines. A global Preact hook does the escaping, so that no component can omit it. Preact itself never
 * interprets text as HTML.
 */
import { options, type VNode } from 'preact'
import { escapeText } from '../output/escape.ts'

const ATTRIBUTES = ['title', 'aria-label', 'alt'] as const

const before = options.vnode

options.vnode = (vnode: VNode) => {
  const shown = vnode as { type: unknown; props: unknown }
  if (shown.type === null && typeof shown.props === 'string') shown.props = escapeText(shown.props)
  if (typeof shown.type === 'string') {
    const props = shown.props as Record<string, unknown>
    for (const name of ATTRIBUTES) {
      const text = props[name]
      if (typeof text === 'string') props[name] = escapeText(text)
    }
  }
  before?.(vnode)
}
