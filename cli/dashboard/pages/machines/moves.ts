/**
 * Animates rescheduled pods: the block of a replacement pod slides in from the position of the old pod (a FLIP
 * animation).
 */
import type { RefObject } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { pods } from '../../api/cluster.ts'

const MOVE_MS = 700

type Moved = { readonly slot: string; readonly node: string; readonly x: number; readonly y: number }

const findBlock = (stage: HTMLElement | null, slot: string, node: string): HTMLElement | null =>
  stage?.querySelector<HTMLElement>(`[data-slot="${CSS.escape(slot)}"][data-node="${CSS.escape(node)}"]`) ??
  null

export const useMoves = (stage: RefObject<HTMLElement | null>): void => {
  const before = useRef<ReadonlyMap<string, readonly string[]>>(new Map())
  const now = new Map<string, string[]>()
  for (const { name, node } of pods.value) now.set(name, [...(now.get(name) ?? []), node ?? ''])
  // This runs during rendering, so the DOM still has the old positions.
  const moved = [...now].flatMap(([slot, hosts]): Moved[] => {
    const old = before.current.get(slot)
    const node = old && hosts.find(host => !old.includes(host))
    const from = node === undefined ? null : findBlock(stage.current, slot, old?.[0] ?? '')
    if (node === undefined || from === null) return []
    const { x, y } = from.getBoundingClientRect()
    return [{ slot, node, x, y }]
  })
  before.current = now
  useLayoutEffect(() => {
    if (matchMedia('(prefers-reduced-motion: reduce)').matches) return
    for (const { slot, node, x, y } of moved) {
      const block = findBlock(stage.current, slot, node)
      const to = block?.getBoundingClientRect()
      if (to === undefined) continue
      // Raise the block above the node boxes that it crosses.
      block?.closest('.machine')?.animate([{ zIndex: 1 }, { zIndex: 1 }], MOVE_MS)
      block?.animate(
        [
          { transform: `translate(${x - to.x}px, ${y - to.y}px)`, zIndex: 2 },
          { transform: 'none', zIndex: 2 },
        ],
        { duration: MOVE_MS, easing: 'cubic-bezier(.3, .8, .3, 1)' },
      )
    }
  })
}
