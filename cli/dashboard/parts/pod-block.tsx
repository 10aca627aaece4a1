/** A pod as a block: its colour tells the workload, its glyph and word how it is. */
import type { PodView } from '../../../node/dialects/native/schema.ts'
import { GLYPHS, toneOf } from '../../output/state-tone.ts'
import { linkTo } from '../route.ts'
import { podCondition } from './condition.ts'

/** Always the same for a name. */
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
      {/* Among many, only those with a problem have one. */}
      {!(isSmall && tone === 'good') && <span aria-hidden="true">{GLYPHS[tone]}</span>}
      {!isSmall && <span class="name">{pod.name}</span>}
    </a>
  )
}
