/** Small display components for tables, detail lists and headings. */
import type { ComponentChildren } from 'preact'
import { GLYPHS, type StateTone, toneOf } from '../../output/state-tone.ts'
import { clock, day, isToday } from '../../output/time.ts'
import { linkTo } from '../route.ts'

/** Displays a state as a glyph and a word, so that it never depends on colour alone. */
export const State = ({
  word,
  tone = toneOf(word),
}: {
  readonly word: string
  readonly tone?: StateTone
}) => (
  <span class={`state ${tone}`}>
    <span aria-hidden="true">{GLYPHS[tone]}</span> {word}
  </span>
)

/** Displays a timestamp: the time of day, plus the date unless it is today. */
export const Moment = ({ at }: { readonly at: string }) => (
  <time dateTime={at} title={day(at, true)}>
    {isToday(new Date(at)) ? clock(at) : day(at, true)}
  </time>
)

const PAGES: Readonly<Record<string, string>> = { pod: 'pods', node: 'nodes', workload: 'workloads' }

export const NodeLink = ({ name }: { readonly name: string }) => <a href={linkTo(['nodes', name])}>{name}</a>

/** Links to each workload. */
export const WorkloadLinks = ({ names }: { readonly names: readonly string[] }) => (
  <span class="links">
    {names.map(name => (
      <a key={name} href={linkTo(['workloads', name])}>
        {name}
      </a>
    ))}
  </span>
)

/** Links to the subject of an event, such as `pod/web.2`, if it has a page. */
export const Thing = ({ subject }: { readonly subject: string }) => {
  const [kind = '', ...rest] = subject.split('/')
  const page = PAGES[kind]
  return page === undefined ? (
    subject
  ) : (
    <a href={linkTo([page, rest.join('/')])}>
      <span class="dim">{kind}</span> {rest.join('/')}
    </a>
  )
}

/** Displays the usage of a resource as a bar and as text. */
export const Meter = ({
  name,
  used,
  total,
  text,
}: {
  readonly name: string
  readonly used: number | null
  readonly total: number | null
  readonly text: string
}) => {
  const share = used === null || !total ? 0 : Math.min(1, used / total)
  return (
    <div class="meter">
      <span>{name}</span>
      <span class="track" aria-hidden="true">
        <span class={share > 0.9 ? 'bad' : ''} style={{ width: `${share * 100}%` }} />
      </span>
      <span>{text}</span>
    </div>
  )
}

/** A description list of names and values. */
export const Facts = ({
  facts,
}: {
  /** Entries with a null value are omitted. */
  readonly facts: readonly (readonly [string, ComponentChildren | null])[]
}) => (
  <dl class="facts">
    {facts
      .filter(([, value]) => value !== null)
      .map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
  </dl>
)

/** The API's errors and those of the file readers both have these fields. */
type Explained = Error & { readonly why?: string | undefined; readonly hint?: string | undefined }

/** Displays an error, with its cause and a hint if it has them. */
export const Problem = ({ problem }: { readonly problem: Explained }) => (
  <div class="problem" role="alert">
    <strong>{problem.message.split('\n', 1)}</strong>
    {problem.message.includes('\n') && <p class="text">{problem.message.replace(/^[^\n]*\n/, '')}</p>}
    {problem.why && <p>{problem.why}</p>}
    {problem.hint && (
      <p>
        Try: <code>{problem.hint}</code>
      </p>
    )}
  </div>
)

/** Displayed instead of a page whose object does not exist. */
export const Missing = ({ children }: { readonly children: ComponentChildren }) => (
  <>
    <h1>Not found</h1>
    <p class="empty">{children}</p>
  </>
)
