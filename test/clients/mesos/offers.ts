/** Finds offers and builds reserved resources, for tests of individual calls. */
import type { CallingFramework, Offer } from './calling-framework.ts'

export const cpusOf = ({ resources }: Offer): number =>
  resources.find(({ name }: Offer) => name === 'cpus').scalar.value

export const offersOfTwoNodes = async (framework: CallingFramework): Promise<readonly Offer[]> => {
  const byNode = new Map<string, Offer>()
  while (byNode.size < 2)
    for (const offer of (await framework.next('OFFERS')).offers.offers) byNode.set(offer.hostname, offer)
  return [...byNode.values()]
}

export const reserved = (role: string, amounts: Readonly<Record<string, number>>): readonly object[] =>
  Object.entries(amounts).map(([name, value]) => ({
    name,
    type: 'SCALAR',
    scalar: { value },
    reservations: [
      { type: 'DYNAMIC', role, principal: 'me', labels: { labels: [{ key: 'for', value: 'db' }] } },
    ],
  }))

export const reservedIn = ({ resources }: Offer): readonly Offer[] =>
  resources.filter(({ reservations }: Offer) => reservations !== undefined)

/** Waits for an offer that includes resources reserved for the framework's role. */
export const reservedOffer = async (framework: CallingFramework): Promise<Offer> => {
  const hasSome = (offer: Offer): boolean => reservedIn(offer).length > 0
  const { offers } = await framework.next('OFFERS', event => event.offers.offers.some(hasSome))
  return offers.offers.find(hasSome)
}
