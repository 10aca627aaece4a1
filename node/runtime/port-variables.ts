/** The environment variables that give a container its ports: PORT for the first, and PORT_<NAME> for each. Pure. */
import type { PodPort } from '../../scheduler/index.ts'

/** `portOf` selects the number that the container must listen on: the container port or the host port. */
export const portVariables = (
  ports: readonly PodPort[],
  portOf: (port: PodPort) => number,
): Record<string, string> => {
  const variables: Record<string, string> = {}
  for (const port of ports) {
    const name = port.name.toUpperCase().replace(/[^A-Z0-9]/g, '_')
    variables[`PORT_${name}`] = String(portOf(port))
  }
  const first = ports[0]
  if (first !== undefined) variables.PORT = String(portOf(first))
  return variables
}
