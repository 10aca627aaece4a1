/** Sites that labels ask for need their port on the node, where pods have no addresses of their own. */
import { sitesInLabels } from '../../../scheduler/index.ts'

type Fields = Readonly<Record<string, unknown>>
type Labels = Readonly<Record<string, string>>

const PORT_DEFAULT = 80

/** The ports of a container, with those of its sites. `isOnHost`: it uses the network of its node. `named`: by `x-tutti-sites`. */
export const withSitePorts = (
  container: Fields,
  labels: Labels,
  isOnHost: boolean,
  named: readonly number[],
): Fields => {
  const { ports = [] } = container as { readonly ports?: readonly Fields[] }
  const first = ports.find(({ protocol }) => protocol !== 'udp')?.container ?? PORT_DEFAULT
  const asked = new Set([...sitesInLabels(labels, Number(first)).map(({ port }) => Number(port)), ...named])
  const missing = [...asked].filter(
    number =>
      number > 0 && !ports.some(({ container: own, internal }) => own === number && internal !== true),
  )
  if (missing.length === 0) return container
  const others = ports.filter(({ container: own }) => !missing.includes(Number(own)))
  const added = missing.map(number => ({ container: number, ...(isOnHost ? { host: number } : {}) }))
  return { ...container, ports: [...others, ...added] }
}

/** Whether a site gets port 80 only because the file names none. The image's only exposed port then takes its place. */
export const usesImagePort = (container: Fields, labels: Labels): boolean => {
  const { ports = [] } = container as { readonly ports?: readonly Fields[] }
  const asked = sitesInLabels(labels, 0).map(({ port }) => Number(port))
  return (
    ports.every(({ protocol }) => protocol === 'udp') && asked.includes(0) && !asked.includes(PORT_DEFAULT)
  )
}
