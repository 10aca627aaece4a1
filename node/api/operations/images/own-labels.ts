/**
 * Labels by which a node finds its containers. An engine gives those of a container to the image that is made of it, and from there to each new
 * container. None can be left out, but they can be emptied. Pure.
 */
type Labels = Readonly<Record<string, string>>

const PREFIX = 'tutti.'

/** For the image of a container. `asked`: those that the client wants. */
export const withoutLabels = (labels: Labels | null | undefined, asked: Labels = {}): Labels => ({
  ...asked,
  ...Object.fromEntries(
    Object.keys(labels ?? {})
      .filter(name => name.startsWith(PREFIX))
      .map(name => [name, '']),
  ),
})

/** As clients see the image. */
export const visibleLabels = <L extends Labels | null | undefined>(labels: L): L =>
  labels === null || labels === undefined
    ? labels
    : (Object.fromEntries(
        Object.entries(labels).filter(([name, value]) => value !== '' || !name.startsWith(PREFIX)),
      ) as L)
