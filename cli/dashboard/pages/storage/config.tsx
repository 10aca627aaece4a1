/** The page of one config, with its values. */
import { Fragment } from 'preact'
import type { ConfigView } from '../../../../node/dialects/native/schema/configs.ts'
import { bytes, day } from '../../../output/time.ts'
import { Refusal } from '../../api/request.ts'
import { Facts, Missing, Problem } from '../../parts/inline.tsx'
import { useList } from '../../parts/polling.ts'
import { UsedBy } from './list-page.tsx'

const REFRESH_MS = 10_000

const Value = ({ name, base64 }: { readonly name: string; readonly base64: string }) => {
  const raw = Uint8Array.from(atob(base64), character => character.charCodeAt(0))
  const text = new TextDecoder().decode(raw)
  if (text === '') return <p class="dim">The value is empty.</p>
  if (text.includes('\0') || text.includes('\ufffd'))
    return <p class="dim">Binary data, {bytes(raw.length)}</p>
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls
    <section class="value" tabIndex={0} aria-label={`Value of ${name}`}>
      <pre class="text">{text.replaceAll('\r\n', '\n')}</pre>
    </section>
  )
}

export const Config = ({ name }: { readonly name: string }) => {
  const { items, problem } = useList<ConfigView>(`configs/${encodeURIComponent(name)}`, {}, REFRESH_MS)
  const [config] = items ?? []
  if (problem instanceof Refusal && problem.code === 'E_NOT_FOUND')
    return <Missing>There is no config {name}.</Missing>
  return (
    <>
      <header class="bar">
        <h1>{name}</h1>
      </header>
      {problem && <Problem problem={problem} />}
      {config === undefined ? (
        problem === null && <p class="empty">…</p>
      ) : (
        <Facts
          facts={[
            ['Used by', <UsedBy names={config.usedBy} />],
            ['Version', config.version],
            ['Changed', config.modifiedAt && day(config.modifiedAt)],
            ['Immutable', config.immutable ? 'yes' : null],
          ]}
        />
      )}
      {Object.entries(config?.data ?? {}).map(([key, base64]) => (
        <Fragment key={key}>
          <h2 class="text">{key}</h2>
          <Value name={key} base64={base64} />
        </Fragment>
      ))}
    </>
  )
}
