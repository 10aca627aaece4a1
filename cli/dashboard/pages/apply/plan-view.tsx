/** Displays a plan: its warnings, and the diff of each config, secret and workload. */
import type { Plan, PlannedConfig, PlannedWorkload } from '../../apply/write.ts'

type Difference = { readonly field: string; readonly from: string | null; readonly to: string | null }

/** Splits `count: 2 → 3`. Any other line, such as one for a hidden value, is displayed whole. */
const parseDifference = (line: string): Difference => {
  const [, field, from, to] = /^([^ ]+): ([^→]*) → ([^→]*)$/.exec(line) ?? []
  return { field: field ?? line, from: from ?? null, to: to ?? null }
}

const withSign = (sign: string, text: string): string => text.replace(/\n$/, '').replace(/^/gm, `${sign} `)

const Diff = ({ differences }: { readonly differences: readonly Difference[] }) =>
  differences.length === 0 ? null : (
    <ul class="diff">
      {differences.map(({ field, from, to }) => (
        <li key={field}>
          {field}
          {from !== null && <del>{withSign('-', from)}</del>}
          {to !== null && <ins>{withSign('+', to)}</ins>}
        </li>
      ))}
    </ul>
  )

const formatFate = (isNew: boolean, changed: boolean): string =>
  isNew ? 'will be created' : changed ? 'will be changed' : 'has no changes'

const WorkloadCard = ({ workload }: { readonly workload: PlannedWorkload }) => {
  const { name, before, changed, differences, effects, yaml } = workload
  return (
    <div class="card">
      <h3>
        {name} <span class="dim">{formatFate(before === null, changed)}</span>
      </h3>
      <Diff differences={differences.map(parseDifference)} />
      {effects.length > 0 && (
        <ul>
          {effects.map(line => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      )}
      {changed && (
        <details>
          <summary>Definition</summary>
          <pre class="text">{yaml}</pre>
        </details>
      )}
    </div>
  )
}

const ConfigCard = ({ config }: { readonly config: PlannedConfig }) => {
  const { kind, request, version, usedBy, changed, values } = config
  const isOverwrittenSecret = kind === 'secret' && version !== null
  return (
    <div class="card">
      <h3>
        {kind} {request.name}{' '}
        <span class="dim">{isOverwrittenSecret ? 'will be set' : formatFate(version === null, changed)}</span>
      </h3>
      <Diff differences={values.map(({ key, from, to }) => ({ field: key, from, to }))} />
      {changed && usedBy.length > 0 && (
        <p>
          {isOverwrittenSecret ? 'If its value differs, the' : 'The'} pods of {usedBy.join(', ')} are
          replaced.
        </p>
      )}
    </div>
  )
}

export const PlanView = ({ plan: { warnings, configs, workloads } }: { readonly plan: Plan }) => (
  <>
    {warnings.map(warning => (
      <p key={warning} class="news">
        <b>Warning:</b> {warning}
      </p>
    ))}
    {configs.map(config => (
      <ConfigCard key={config.request.name} config={config} />
    ))}
    {workloads.map(workload => (
      <WorkloadCard key={workload.name} workload={workload} />
    ))}
  </>
)
