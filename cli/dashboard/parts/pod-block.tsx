/** Draws a pod as a block. Its colour identifies the workload, and its glyph and label show its status. */
import type { PodView } from '../../../node/dialects/native/schema/api.ts'
import { GLYPHS, toneOf } from '../../output/state-tone.ts'
import { linkTo } from '../route.ts'
import { podCondition } from './condition.ts'

/** Hashes a name to a stable hue. */
const hueOf = (name: string): number => {
  let sum = 0
  for (const character of name) sum = (sum * 31 + (character.codePointAt(0) ?? 0)) % 3_600
  return (sum * 137) % 360
}

export const PodBlock = ({ pod, isSmall }: { readonly pod: PodView; readonly isSmall: boolean }) => {
  const condition = podCondition(pod)
  const tone = toneOf(condition)
  const label = `${pod.name}: ${condition}`
  return (
    <a
      class={`pod ${tone} ${isSmall ? 'small' : ''}`}
      href={linkTo(['pods', pod.name])}
      data-slot={pod.name}
      data-node={pod.node ?? ''}
      style={{ '--hue': hueOf(pod.workload) }}
      title={label}
      aria-label={label}
    >
      {/* In the compact view, healthy pods have no glyph. */}
      {!(isSmall && tone === 'good') && <span aria-hidden="true">{GLYPHS[tone]}</span>}
      {!isSmall && <span class="name">{pod.name}</span>}
    </a>
  )
}
