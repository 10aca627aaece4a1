/** A project that runs Traefik or Caddy itself may use every label of that proxy, including the protections that Tutti's proxy lacks. */
import { type Labels, reviewSiteLabels } from '../../../scheduler/index.ts'

type Workload = {
  readonly labels?: Labels
  readonly pod: { readonly labels?: Labels; readonly containers: readonly { readonly image?: string }[] }
}

const PROXY_IMAGE = /(?:^|\/)(?:traefik|caddy-docker-proxy)(?:$|[:@])/

/** Marks only the workloads that some cluster would reject, so that all others stay as they are. Tutti's proxy denies their protected routes. */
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
