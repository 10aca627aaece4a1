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

export const worstFirst = (all: readonly WorkloadView[]): readonly WorkloadView[] => {
  const rank = (workload: WorkloadView): number => WORST_FIRST.indexOf(toneOf(workloadCondition(workload)))
  return all.toSorted((a, b) => rank(a) - rank(b))
}

type Summary = { readonly word: string; readonly tone: StateTone; readonly counts: string }

/** A project has the state of its worst workload. It is `degraded` if only some of its workloads have a fault. */
const summarise = (members: readonly WorkloadView[]): Summary => {
  const byState = Map.groupBy(worstFirst(members), workloadCondition)
  const states = [...byState.keys()]
  const [worst = ''] = states
  const tone = toneOf(worst)
  const counts = [...byState].map(([state, { length }]) => `${length}\u00a0${state}`).join(' · ')
  if (tone === 'bad' && states.some(state => toneOf(state) !== 'bad'))
    return { word: 'degraded', tone, counts }
  return { word: tone === 'good' && byState.has('healthy') ? 'healthy' : worst, tone, counts }
}

const linkToProject = (project: string): string => linkTo(['workloads'], { project })

export const ProjectHeading = ({ name }: { readonly name: string }) => {
  const { word, tone, counts } = summarise(projects.value.get(name) ?? [])
  return (
    <span>
      <a href={linkToProject(name)}>{name === NO_PROJECT ? 'No project' : name}</a>
      {name !== NO_PROJECT && <State word={word} tone={tone} />}
      <span class="dim">{counts}</span>
    </span>
  )
}

/** The overview's cards, with the least healthy projects first. */
export const ProjectCards = () => {
  const all = [...projects.value]
    .filter(([name]) => name !== NO_PROJECT)
    .map(([name, members]) => ({ name, ...summarise(members) }))
    .sort((a, b) => WORST_FIRST.indexOf(a.tone) - WORST_FIRST.indexOf(b.tone))
  if (all.length === 0) return null
  return (
    <>
      <h2>
        <a href={linkTo(['workloads'])}>
          Projects{all.length > CARDS_MAX && ` (${CARDS_MAX} of ${all.length})`}
        </a>
      </h2>
      <div class="projects">
        {all.slice(0, CARDS_MAX).map(({ name, word, tone, counts }) => (
          <a key={name} class="card" href={linkToProject(name)}>
            <b>{name}</b> <State word={word} tone={tone} /> <span class="dim">{counts}</span>
          </a>
        ))}
      </div>
    </>
  )
}
