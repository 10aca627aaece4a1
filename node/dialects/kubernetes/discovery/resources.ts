/** Builds the discovery documents: the resources of each API group, with the verbs that they support. */
import { omitEmpty } from '../../../api/manifests/json.ts'
import { apiVersionOf, type Kind, type Subresource } from '../core/kind.ts'

export type Resource = {
  /** A resource or subresource, such as `deployments` or `deployments/scale`. */
  readonly name: string
  readonly kind: Kind
  readonly verbs: readonly string[]
  /** The kind of the request and response bodies, or null if it is `kind` itself. */
  readonly bodyKind: NonNullable<Subresource['bodyKind']> | null
}

/** Lists the kind's resource and its subresources, each with all of its verbs. */
export const resourcesOf = (kind: Kind): readonly Resource[] => {
  const subresources = Map.groupBy(kind.subresources ?? [], ({ name }) => name)
  return [
    { name: kind.plural, kind, verbs: verbsOf(kind), bodyKind: null },
    ...[...subresources].map(([name, routes]) => ({
      name: `${kind.plural}/${name}`,
      kind,
      verbs: [...new Set(routes.map(({ verb }) => verb))].sort(),
      bodyKind: routes.find(({ bodyKind }) => bodyKind !== undefined)?.bodyKind ?? null,
    })),
  ]
}

/** The verbs that a kind supports, in alphabetical order. */
export const verbsOf = ({ put, remove, evaluate, measure }: Kind): readonly string[] =>
  evaluate
    ? ['create']
    : [
        ...(put ? ['create'] : []),
        ...(remove ? ['delete', 'deletecollection'] : []),
        'get',
        'list',
        ...(put ? ['patch', 'update'] : []),
        ...(measure ? [] : ['watch']),
      ]

export type GroupVersion = { readonly version: string; readonly kinds: readonly Kind[] }
/** An API group. Its preferred version comes first. */
export type Group = { readonly name: string; readonly versions: readonly GroupVersion[] }

/** Groups kinds by API group and version. The core group has an empty name. */
export const groupsOf = (kinds: readonly Kind[]): readonly Group[] =>
  [...Map.groupBy(kinds, ({ group }) => group)].map(([name, members]) => ({
    name,
    versions: [...Map.groupBy(members, ({ version }) => version)]
      .map(([version, own]) => ({ version, kinds: own }))
      .sort((a, b) => (a.version < b.version ? 1 : -1)),
  }))

const commonFieldsOf = ({ shortNames, categories }: Kind) => omitEmpty({ shortNames, categories })

/** The `APIResourceList` of one group version, for legacy (unaggregated) discovery. */
export const resourceList = ({ kinds }: GroupVersion): object => ({
  kind: 'APIResourceList',
  apiVersion: 'v1',
  groupVersion: apiVersionOf(kinds[0]!),
  resources: kinds.flatMap(resourcesOf).map(({ name, kind, verbs, bodyKind }) => ({
    name,
    singularName: name === kind.plural ? kind.kind.toLowerCase() : '',
    namespaced: kind.isNamespaced,
    ...(bodyKind ?? {}),
    kind: bodyKind?.kind ?? kind.kind,
    verbs,
    ...(name === kind.plural ? commonFieldsOf(kind) : {}),
  })),
})

/** The aggregated discovery document, which has all groups in one response. */
export const aggregatedGroups = (groups: readonly Group[], apiVersion: string): object => ({
  kind: 'APIGroupDiscoveryList',
  apiVersion,
  metadata: {},
  items: groups.map(({ name, versions }) => ({
    metadata: { ...(name === '' ? {} : { name }), creationTimestamp: null },
    versions: versions.map(({ version, kinds }) => ({
      version,
      freshness: 'Current',
      resources: kinds.map(aggregatedResource),
    })),
  })),
})

const aggregatedResource = (kind: Kind): object => {
  const [own, ...subresources] = resourcesOf(kind)
  const itself = { group: '', version: '', kind: kind.kind }
  return {
    resource: kind.plural,
    responseKind: itself,
    scope: kind.isNamespaced ? 'Namespaced' : 'Cluster',
    singularResource: kind.kind.toLowerCase(),
    verbs: own!.verbs,
    ...commonFieldsOf(kind),
    ...omitEmpty({
      subresources: subresources.map(({ name, verbs, bodyKind }) => ({
        subresource: name.slice(kind.plural.length + 1),
        responseKind: bodyKind ?? itself,
        verbs,
      })),
    }),
  }
}
