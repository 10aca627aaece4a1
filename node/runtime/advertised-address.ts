/** A runtime on a machine that others reach under an address that is not its own. */
import type { Runtime } from './runtime.ts'

/** `bindAddressFor` says where to listen for callers of an address. Pods still learn the address itself. */
export const publishingOn = (runtime: Runtime, bindAddressFor: (address: string) => string): Runtime => ({
  ...runtime,
  start: run =>
    runtime.start({
      ...run,
      address: bindAddressFor(run.address),
      env: run.pod.keepsContainers ? run.env : { TUTTI_ADDRESS: run.address, ...run.env },
    }),
})
