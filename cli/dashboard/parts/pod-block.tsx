/** Draws a pod as a block. Its colour, glyph and label all show its state. */
import type { PodView } from '../../../node/dialects/native/schema/api.ts'
import { GLYPHS, toneOf } from '../../output/state-tone.ts'
import { linkTo } from '../route.ts'
import { podCondition } from './condition.ts'

export const PodBlock = ({ pod, isSmall }: { readonly pod: PodView; readonly isSmall: boolean }) => {
  const condition = podCondition(pod)
  // A completed pod runs nothing, so it must not look like a healthy one.
  const isCompleted = condition === 'completed'
  const tone = isCompleted ? 'idle' : toneOf(condition)
  const label = `${pod.name}: ${condition}`
  return (
    <a
      class={`pod ${tone} ${isSmall ? 'small' : ''}`}
      href={linkTo(['pods', pod.name])}
      data-slot={pod.name}
      data-node={pod.node ?? ''}
      title={label}
      aria-label={label}
    >
      {/* In the compact view, healthy pods have no glyph. */}
      {!(isSmall && tone === 'good') && <span aria-hidden="true">{isCompleted ? '✓' : GLYPHS[tone]}</span>}
      {!isSmall && <span class="name">{pod.name}</span>}
    </a>
  )
}
