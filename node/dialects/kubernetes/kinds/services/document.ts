/** The `spec` of a Service, as clients write it. */

export type PortDocument = {
  readonly name?: string
  readonly port: number
  readonly targetPort?: number | string
  readonly protocol?: string
  readonly nodePort?: number
  readonly appProtocol?: string
}

export type ServiceDocument = {
  readonly type?: string
  readonly ports?: readonly PortDocument[]
  readonly selector?: Readonly<Record<string, string>>
  readonly clusterIP?: string
  readonly clusterIPs?: readonly string[]
  readonly ipFamilies?: readonly string[]
  readonly ipFamilyPolicy?: string
  readonly externalName?: string
  readonly externalIPs?: readonly string[]
  readonly sessionAffinity?: string
  readonly sessionAffinityConfig?: { readonly clientIP?: { readonly timeoutSeconds?: number } }
  readonly internalTrafficPolicy?: string
  readonly externalTrafficPolicy?: string
  readonly publishNotReadyAddresses?: boolean
  readonly allocateLoadBalancerNodePorts?: boolean
  readonly loadBalancerClass?: string
  readonly loadBalancerIP?: string
  readonly loadBalancerSourceRanges?: readonly string[]
}

/** Whether the Service has node ports, which every node opens. */
export const isExternal = ({ type }: Pick<ServiceDocument, 'type'>): boolean =>
  type === 'NodePort' || type === 'LoadBalancer'

export const isHeadless = ({ clusterIP }: Pick<ServiceDocument, 'clusterIP'>): boolean => clusterIP === 'None'
