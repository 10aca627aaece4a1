/**
 * Prerequisites that only benchmarks and the recording of real servers need. `npm run test:setup -- --peers` installs
 * every export of this file.
 */
import { debianPackages, unpackedProgram } from './debian.ts'
import { condaPackage } from './registries.ts'

export const ETCD = unpackedProgram('etcd', 'etcd-server', 'etcd')
/** Tests get the folder with kube-apiserver, kube-controller-manager and kube-scheduler. */
export const KUBERNETES_SERVER = condaPackage('kubernetes-server', '1.32.3', '')
export const NGINX = debianPackages('nginx', { packages: ['nginx-light'], files: ['nginx'] })
export const SERF = debianPackages('Serf', { packages: ['serf'], files: ['serf'] })
export const WRK = debianPackages('wrk', { packages: ['wrk'], files: ['wrk'] })
