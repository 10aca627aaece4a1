/** The page of one workload: its pods, logs, version history, scheduling decisions and actions. */
import type { ComponentChildren } from 'preact'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import type { ServiceView } from '../../../../node/dialects/native/schema/services.ts'
import { day } from '../../../output/time.ts'
import { updateText } from '../../../output/update-text.ts'
import { podsOf, workloads } from '../../api/cluster.ts'
import { UsageCharts } from '../../charts/usage-charts.tsx'
import { workloadCondition } from '../../parts/condition.ts'
import { HealthStrip } from '../../parts/health-strip.tsx'
import { Facts, Missing, State } from '../../parts/inline.tsx'
import { LogLines } from '../../parts/log-lines.tsx'
import { PodTable } from '../../parts/pod-table.tsx'
import { useList } from '../../parts/polling.ts'
import { Reasons } from '../../parts/reasons.tsx'
import { linkTo, route } from '../../route.ts'
import { NO_PROJECT, projectOf } from './projects.tsx'
import { Runs } from './runs.tsx'
import { Actions } from './workload-actions.tsx'
import { History } from './workload-history.tsx'
import { imagesOf, titleOfImages } from './workloads.tsx'

const TABS = ['pods', 'logs', 'history', 'why', 'spec'] as const
type Tab = (typeof TABS)[number]

export const Workload = ({ name }: { readonly name: string }) => {
  const workload = workloads.value.find(each => each.name === name)
  if (workload === undefined) return <Missing>There is no workload {name}.</Missing>
  const tab = TABS.find(each => each === route.value.query.get('tab')) ?? 'pods'
  const news = updateText(workload)
  return (
    <>
      <header class="bar">
        <h1>{name}</h1>
        <State word={workloadCondition(workload)} />
        {!workload.template && (
          <>
            <span>
              {workload.healthy} of {workload.wanted} pods
              {workloadCondition(workload) === 'completed' ? ' completed' : ''}
            </span>
            {workload.kind !== 'batch' && <HealthStrip name={name} />}
          </>
        )}
        <Actions workload={workload} />
      </header>
      {news !== null && <p class="news">{news}</p>}
      <nav class="menu tabs" aria-label={`Parts of ${name}`}>
        {TABS.map(each => (
          <a
            key={each}
            href={linkTo(['workloads', name], { tab: each })}
            aria-current={each === tab && 'page'}
          >
            {each === 'pods' && workload.template ? 'Runs' : TITLES[each]}
          </a>
        ))}
      </nav>
      {renderTab(tab, workload)}
    </>
  )
}

const TITLES: Readonly<Record<Tab, string>> = {
  pods: 'Pods',
  logs: 'Logs',
  history: 'History',
  why: 'Why',
  spec: 'Definition',
}

const renderTab = (tab: Tab, workload: WorkloadView): ComponentChildren => {
  const { name } = workload
  switch (tab) {
    case 'pods':
      return (
        <>
          <About workload={workload} />
          {workload.template ? <Runs name={name} /> : <PodTable pods={podsOf(name)} />}
          {!workload.template && <UsageCharts kind="workload" name={name} title="Usage" />}
        </>
      )
    case 'logs':
      return <LogLines targets={[name]} />
    case 'history':
      return <History workload={workload} />
    case 'why':
      return <Reasons target={name} />
    case 'spec':
      return <pre class="text">{JSON.stringify(workload.spec, null, 2)}</pre>
  }
}

const REFRESH_MS = 5_000

const About = ({ workload }: { readonly workload: WorkloadView }) => {
  const { name, kind, generation, template } = workload
  const project = projectOf(workload)
  const service = useList<ServiceView>('services', {}, REFRESH_MS).items?.find(each => each.name === name)
  const published = service?.ports.filter(({ nodePort }) => nodePort !== null) ?? []
  return (
    <Facts
      facts={[
        [
          'Project',
          project === NO_PROJECT ? null : <a href={linkTo(['workloads'], { project })}>{project}</a>,
        ],
        [titleOfImages(workload), <span class="text">{imagesOf(workload)}</span>],
        ['Kind', kind],
        ['Version', generation],
        ['Next run', template?.nextRunAt ? day(template.nextRunAt, true) : null],
        [
          'Published ports',
          published.length === 0
            ? null
            : published.flatMap(({ nodePort, protocol }, position) => [
                position === 0 ? '' : ' ',
                protocol === 'udp' ? (
                  `port ${nodePort} (udp)`
                ) : (
                  <a key={nodePort} href={`http://${location.hostname}:${nodePort}`} rel="noreferrer">
                    port {nodePort}
                  </a>
                ),
              ]),
        ],
      ]}
    />
  )
}
