/** Sets up three hosts and an external client, and runs the network scenarios in order on that cluster. */
import { LabCluster } from '../cluster.ts'
import { timed } from '../scenarios/options.ts'
import { ClientMachine } from './client-machine.ts'
import {
  clientsKeepTheirAddress,
  deadNodeGetsNothing,
  type Lab,
  podsReachEachOther,
  updateDropsNoRequest,
} from './scenarios.ts'

const CLIENT_ADDRESS = '10.77.0.201'

export const openNetworkLab = async (): Promise<Lab> => {
  const cluster = await LabCluster.found(3)
  const client = new ClientMachine(1, CLIENT_ADDRESS)
  cluster.lab.connect(client)
  client.configure()
  return { cluster, client }
}

export const network = async ({ rounds }: { readonly rounds: number }): Promise<void> => {
  const lab = await openNetworkLab()
  try {
    await timed('pods reach each other', () => podsReachEachOther(lab))
    await timed('source IPs are preserved', () => clientsKeepTheirAddress(lab))
    await timed('an update, a drain and a restart under load', () => updateDropsNoRequest(lab))
    for (let round = 1; round <= rounds; round++)
      await timed(`machine crash ${round} of ${rounds}`, async () => {
        console.log(`  the last request failed after ${Math.round(await deadNodeGetsNothing(lab))} ms`)
      })
  } finally {
    await lab.cluster.close()
  }
}
