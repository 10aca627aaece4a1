/** The Apply page: the user enters a file, reviews its diff, and then applies exactly that diff. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { caller, isViewer } from '../../api/caller.ts'
import { workloads } from '../../api/cluster.ts'
import type { Draft } from '../../apply/draft.ts'
import type { Applied, Plan } from '../../apply/write.ts'
import { workloadCondition } from '../../parts/condition.ts'
import { Problem, State } from '../../parts/inline.tsx'
import { linkTo } from '../../route.ts'
import { DraftForm } from './draft-form.tsx'
import { PlanView } from './plan-view.tsx'

const loadPlanner = () =>
  import('../../apply/plan.ts').catch(thrown => {
    throw new Error('the file reader cannot be loaded: reload the page', { cause: thrown })
  })

type Outcome = {
  readonly plan: Plan | null
  readonly applied: readonly Applied[]
  readonly problem: Error | null
}

const NO_OUTCOME: Outcome = { plan: null, applied: [], problem: null }

export const Apply = () => (
  <>
    <header class="bar">
      <h1>Apply a file</h1>
    </header>
    {isViewer.value ? (
      <p class="empty">Applying a file requires the role operator. Your session has the role viewer.</p>
    ) : (
      <Editor />
    )}
  </>
)

const Editor = () => {
  const [draft, setDraft] = useState<Draft>({ text: '', fileName: null, project: '', variables: '' })
  const [{ plan, applied, problem }, setOutcome] = useState(NO_OUTCOME)
  const [isBusy, setBusy] = useState(false)
  const result = useRef<HTMLElement>(null)
  // On a narrow screen the result is below the form, and the focus scrolls to it.
  useEffect(() => {
    if (plan !== null || problem !== null || applied.length > 0) result.current?.focus()
  }, [plan, problem, applied.length > 0])

  const update = (changes: Partial<Outcome>): void => setOutcome(current => ({ ...current, ...changes }))
  /** The form is read-only during a step, so a plan always belongs to the text beside it. */
  const runStep = async (
    step: (planner: Awaited<ReturnType<typeof loadPlanner>>) => Promise<void>,
  ): Promise<void> => {
    setBusy(true)
    setOutcome(NO_OUTCOME)
    await loadPlanner()
      .then(step)
      .catch(thrown => update({ problem: thrown as Error }))
    setBusy(false)
  }
  const edit = (changes: Partial<Draft>): void => {
    setDraft(current => ({ ...current, ...changes }))
    setOutcome(NO_OUTCOME)
  }
  const open = (files: readonly File[]): Promise<void> =>
    runStep(async ({ readFile }) => {
      const [file] = files
      if (file === undefined || files.length > 1) throw new Error('the dashboard applies one file at a time')
      edit({ text: await readFile(file), fileName: file.name })
    })
  const review = (): Promise<void> =>
    runStep(async ({ planDraft }) => update({ plan: await planDraft(draft) }))
  const apply = (shown: Plan): Promise<void> =>
    runStep(async ({ planDraft, writePlan }) => {
      try {
        await writePlan(shown, each =>
          setOutcome(current => ({ ...current, applied: [...current.applied, each] })),
        )
      } catch (thrown) {
        if ((thrown as { readonly code?: string }).code !== 'E_STALE_PLAN') throw thrown
        const why = 'Review the new diff below, then apply it.'
        update({ plan: await planDraft(draft), problem: Object.assign(thrown as Error, { why }) })
      }
    })

  const namespace = caller.value?.namespace ?? null
  return (
    <>
      <p class="intro">
        Nothing changes until you have reviewed the diff.
        {namespace !== null && ` Your session can change only the project ${namespace}.`}
      </p>
      <div class="apply">
        <DraftForm draft={draft} isBusy={isBusy} onEdit={edit} onOpen={open} onSubmit={review} />
        <section class="plan" ref={result} tabIndex={-1} aria-label="Result" aria-busy={isBusy}>
          {applied.length > 0 && <h2>{problem === null ? 'Applied' : 'Applied before the error'}</h2>}
          {applied.map(each => (
            <AppliedCard key={each.message} applied={each} />
          ))}
          {problem && <Problem problem={problem} />}
          {plan && <Review plan={plan} onApply={() => void apply(plan)} />}
          {plan === null && problem === null && applied.length === 0 && (
            <p class="empty">{isBusy ? '…' : 'The diff appears here.'}</p>
          )}
        </section>
      </div>
    </>
  )
}

const Review = ({ plan, onApply }: { readonly plan: Plan; readonly onApply: () => void }) => {
  const hasChanges = [...plan.configs, ...plan.workloads].some(({ changed }) => changed)
  return (
    <>
      <h2>{hasChanges ? 'Diff' : 'The cluster already matches the file'}</h2>
      <PlanView plan={plan} />
      {hasChanges && (
        <div class="bar">
          <code class="text">{plan.command}</code>
          <button type="button" class="main" onClick={onApply}>
            Apply the diff
          </button>
        </div>
      )}
    </>
  )
}

/** Shows the result of one write, and the live state of its workload. */
const AppliedCard = ({ applied: { workload: name, message } }: { readonly applied: Applied }) => {
  const workload = workloads.value.find(each => each.name === name)
  return (
    <div class="card">
      {workload && (
        <div class="bar">
          <a class="text" href={linkTo(['workloads', workload.name])}>
            {workload.name}
          </a>
          <State word={workloadCondition(workload)} />
        </div>
      )}
      <div class="text">{message}</div>
    </div>
  )
}
