/**
 * Keeps Tutti's internal container labels out of committed images. A node finds its containers by these labels, and an
 * engine copies a container's labels to the image and from there to every new container. They cannot be removed, only
 * set to an empty value. Pure.
 */
type Labels = Readonly<Record<string, string>>

const PREFIX = 'tutti.'

/** Returns the labels for committing a container: the `requested` ones, and the internal ones blanked. */
export const withoutLabels = (labels: Labels | null | undefined, requested: Labels = {}): Labels => ({
  ...requested,
  ...Object.fromEntries(
    Object.keys(labels ?? {})
      .filter(name => name.startsWith(PREFIX))
      .map(name => [name, '']),
  ),
})

/** Hides the blanked internal labels from clients. */
export const visibleLabels = <L extends Labels | null | undefined>(labels: L): L =>
  labels === null || labels === undefined
    ? labels
    : (Object.fromEntries(
        Object.entries(labels).filter(([name, value]) => value !== '' || !name.startsWith(PREFIX)),
      ) as L)
