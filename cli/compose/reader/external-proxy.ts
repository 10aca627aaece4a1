/**
 * Detects projects that run their own Traefik or Caddy. Such a project may use every label of that reverse proxy,
 * including access controls that Tutti's built-in proxy does not implement.
 */
import { type Labels, reviewSiteLabels } from '../../../scheduler/index.ts'

type Workload = {
  readonly labels?: Labels
  readonly pod: { readonly labels?: Labels; readonly containers: readonly { readonly image?: string }[] }
}

const PROXY_IMAGE = /(?:^|\/)(?:traefik|caddy-docker-proxy)(?:$|[:@])/

/**
 * Adds the label `tutti.sites.proxy=external`, but only to workloads whose proxy labels a cluster could reject, so that
 * all others are unchanged. Tutti's proxy denies requests to the protected routes of labelled workloads.
 */
export const withExternalProxy = <Fields extends object>(workloads: readonly Fields[]): readonly Fields[] => {
  const all = workloads as readonly (Fields & Workload)[]
  if (!all.some(({ pod }) => pod.containers.some(({ image }) => PROXY_IMAGE.test(image ?? ''))))
    return workloads
  return all.map(workload =>
    reviewSiteLabels(workload, { hasOlderNodes: true }).rejections.length === 0
      ? workload
      : { ...workload, labels: { ...workload.labels, 'tutti.sites.proxy': 'external' } },
  )
}
