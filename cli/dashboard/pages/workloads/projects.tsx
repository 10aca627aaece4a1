/** Groups workloads into projects, and summarises the state of each project. */
import { computed } from '@preact/signals'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { DEFAULT_NAMESPACE, namespaceOf } from '../../../../scheduler/names/namespace.ts'
import { PROJECT_LABEL } from '../../../compose/project-label.ts'
import { type StateTone, toneOf } from '../../../output/state-tone.ts'
import { workloads } from '../../api/cluster.ts'
import { workloadCondition } from '../../parts/condition.ts'
import { State } from '../../parts/inline.tsx'
import { linkTo } from '../../route.ts'

export const NO_PROJECT = ''
const STACK_LABEL = 'com.docker.stack.namespace'
const CARDS_MAX = 12
const WORST_FIRST: readonly StateTone[] = ['bad', 'busy', 'good', 'idle']

/** A project is a namespace. `docker compose` and `docker stack` use the default namespace, and set a label instead. */
export const projectOf = ({ name, spec }: WorkloadView): string => {
  const namespace = namespaceOf(name)
  if (namespace !== DEFAULT_NAMESPACE) return namespace
  const labels = { ...spec.pod.labels, ...spec.labels }
  return labels[PROJECT_LABEL] ?? labels[STACK_LABEL] ?? NO_PROJECT
}

/** The workloads by project, in alphabetical order. The workloads without a project come last. */
export const projects = computed<ReadonlyMap<string, readonly WorkloadView[]>>(
  () =>
    new Map(
      [...Map.groupBy(workloads.value, projectOf)].sort(
        ([a], [b]) => Number(a === NO_PROJECT) - Number(b === NO_PROJECT) || a.localeCompare(b),
      ),
    ),
)

/** Idle states in which a workload should have pods. They are worse than `healthy`, unlike `stopped` or `scheduled`. */
const STUCK: ReadonlySet<string> = new Set(['pending', 'waiting', 'unknown', 'no nodes'])

const rankOf = (state: string): number => WORST_FIRST.indexOf(STUCK.has(state) ? 'busy' : toneOf(state))

/** A job template retains its finished runs as the workloads `NAME-1`, `NAME-2`, …. Only the last run counts. */
const withoutOldRuns = (all: readonly WorkloadView[]): readonly WorkloadView[] => {
  const lastRuns = new Map(
    all.flatMap(({ name, template }) => (template?.lastRun ? [[name, template.lastRun.name]] : [])),
  )
  return all.filter(
    ({ name, batch }) =>
      !batch || batch.state === 'running' || (lastRuns.get(name.replace(/-\d+$/, '')) ?? name) === name,
  )
}

export const worstFirst = (all: readonly WorkloadView[]): readonly WorkloadView[] =>
  withoutOldRuns(all).toSorted((a, b) => rankOf(workloadCondition(a)) - rankOf(workloadCondition(b)))

type Summary = { readonly word: string; readonly counts: string }

/** Returns the project's state. `states` are the distinct states of its workloads, worst first. */
const combine = (states: readonly string[]): string => {
  const [worst = ''] = states
  if (states.length === 1) return worst
  if (toneOf(worst) === 'bad') return 'unhealthy'
  if (STUCK.has(worst) && states.includes('healthy')) return 'degraded'
  return toneOf(worst) === 'good' && states.includes('healthy') ? 'healthy' : worst
}

const summarise = (members: readonly WorkloadView[]): Summary => {
  const byState = Map.groupBy(worstFirst(members), workloadCondition)
  const counts = [...byState].map(([state, { length }]) => `${length}\u00a0${state}`).join(' · ')
  return { word: combine([...byState.keys()]), counts }
}

const linkToProject = (project: string): string => linkTo(['workloads'], { project })

export const ProjectHeading = ({ name }: { readonly name: string }) => {
  const { word, counts } = summarise(projects.value.get(name) ?? [])
  return (
    <span>
      <a href={linkToProject(name)}>{name === NO_PROJECT ? 'No project' : name}</a>
      {name !== NO_PROJECT && <State word={word} />}
      <span class="dim">{counts}</span>
    </span>
  )
}

/** The overview's cards, with the least healthy projects first. */
export const ProjectCards = () => {
  const all = [...projects.value]
    .filter(([name]) => name !== NO_PROJECT)
    .map(([name, members]) => ({ name, ...summarise(members) }))
    .sort((a, b) => rankOf(a.word) - rankOf(b.word))
  if (all.length === 0) return null
  return (
    <>
      <h2>
        <a href={linkTo(['workloads'])}>
          Projects{all.length > CARDS_MAX && ` (${CARDS_MAX} of ${all.length})`}
        </a>
      </h2>
      <div class="projects">
        {all.slice(0, CARDS_MAX).map(({ name, word, counts }) => (
          <a key={name} class="card" href={linkToProject(name)}>
            <b>{name}</b> <State word={word} /> <span class="dim">{counts}</span>
          </a>
        ))}
      </div>
    </>
  )
}
