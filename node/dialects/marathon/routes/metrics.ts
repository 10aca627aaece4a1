/**
 * `/metrics` in Marathon's JSON format and with its metric names, for clients that accept only JSON. Other clients get
 * the Prometheus format.
 */
import type { DialectDeps } from '../../../api/dialect.ts'
import { CLUSTER_VIEWER } from '../../../api/operations/operation.ts'
import { json } from '../../../api/requests/reply.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { isApp } from '../deployments/changes.ts'
import { openDeployments } from '../deployments/view.ts'
import { activePods } from '../views/tasks.ts'

export const metricsRoute = ({ gateway }: DialectDeps): Route =>
  route('GET', '/metrics', CLUSTER_VIEWER, () => {
    const state = gateway.state()
    const apps = [...state.workloads.values()].filter(isApp)
    const pods = apps.flatMap(({ spec }) => activePods(state, spec.name))
    const runningCount = pods.filter(pod => pod.state === 'running').length
    const gauge = (value: number) => ({ value })
    return json({
      version: '4.0.0',
      gauges: {
        'marathon.apps.active.gauge': gauge(apps.length),
        'marathon.deployments.active.gauge': gauge(openDeployments(state).length),
        'marathon.instances.running.gauge': gauge(runningCount),
        'marathon.instances.staged.gauge': gauge(pods.length - runningCount),
        'marathon.uptime.gauge.seconds': gauge(Math.round(process.uptime())),
      },
      counters: {},
      histograms: {},
      meters: {},
      timers: {},
    })
  })
