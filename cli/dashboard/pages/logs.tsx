/** The Logs page: the logs of one workload, or of all workloads combined. */
import { workloads } from '../api/cluster.ts'
import { LogLines } from '../parts/log-lines.tsx'
import { goTo, linkTo, route } from '../route.ts'

export const Logs = () => {
  const names = workloads.value.filter(({ template }) => !template).map(({ name }) => name)
  const chosen = names.find(name => name === route.value.query.get('of'))
  const targets = chosen === undefined ? names : [chosen]
  return (
    <>
      <header class="bar">
        <h1>Logs</h1>
        <label>
          <span class="unseen">Workload</span>
          <select
            value={chosen ?? ''}
            onChange={({ currentTarget: { value } }) =>
              goTo(linkTo(['logs'], value === '' ? {} : { of: value }))
            }
          >
            <option value="">all workloads</option>
            {names.map(name => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      </header>
      {targets.length === 0 ? <p class="empty">No workload yet.</p> : <LogLines targets={targets} />}
    </>
  )
}
