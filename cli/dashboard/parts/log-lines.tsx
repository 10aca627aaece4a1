/** A live view of pod logs. */
import { useEffect, useRef, useState } from 'preact/hooks'
import type { LogView } from '../../../node/dialects/native/schema/api.ts'
import { pods } from '../api/cluster.ts'
import { linkTo } from '../route.ts'
import { Moment, Problem } from './inline.tsx'
import { useStream } from './stream.ts'
import { Filter, matches } from './table.tsx'

/** Keys that scroll up. Scrolling up turns off following, because the next line would otherwise scroll down again. */
const UP: readonly string[] = ['ArrowUp', 'PageUp', 'Home']
const LINES_MAX = 2_000
const TAIL = 200
/** Matches ANSI colour escape sequences, which are stripped. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: ANSI sequences start with ESC
const COLOURS = /\u001b\[[0-9;:]{0,32}m/g

export const LogLines = ({ targets }: { readonly targets: readonly string[] }) => {
  const query = { target: targets, tail: TAIL }
  const { lines, problem } = useStream<LogView>('logs', query, { max: LINES_MAX, staysOpen: true })
  const [filter, setFilter] = useState('')
  const [isFollowing, setFollowing] = useState(true)
  const list = useRef<HTMLElement>(null)

  useEffect(() => {
    if (isFollowing) list.current?.scrollTo({ top: list.current.scrollHeight })
  }, [lines, isFollowing])

  // Container names are shown only for pods with several containers.
  const multiContainer = new Set(
    pods.value.filter(({ containers }) => containers.length > 1).map(({ name }) => name),
  )
  const matching = filter === '' ? lines : lines.filter(({ line }) => matches(line, filter))
  return (
    <>
      <div class="bar">
        <Filter value={filter} onChange={setFilter} label="Filter lines" />
        <label>
          <input type="checkbox" checked={isFollowing} onChange={() => setFollowing(!isFollowing)} /> Follow
        </label>
      </div>
      {problem && <Problem problem={problem} />}
      <section
        class="log"
        ref={list}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls
        tabIndex={0}
        aria-label="Log lines"
        onWheel={({ deltaY }) => deltaY < 0 && setFollowing(false)}
        onKeyDown={({ key }) => UP.includes(key) && setFollowing(false)}
      >
        {matching.map(({ key, at, pod, container, stream, line }) => (
          <p key={key} class={stream}>
            <Moment at={at} /> <a href={linkTo(['pods', pod])}>{pod}</a>{' '}
            {multiContainer.has(pod) && <span class="dim">{container} </span>}
            <span>{line.replaceAll(COLOURS, '')}</span>
          </p>
        ))}
        {matching.length === 0 && (
          <p class="empty">{lines.length === 0 ? 'Waiting for log lines' : 'No line matches the filter'}</p>
        )}
      </section>
    </>
  )
}
