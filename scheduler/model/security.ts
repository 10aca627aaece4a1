/** A container's security context. Settings that weaken the safe defaults require the `host-mounts` permission. */

export type Device = {
  readonly hostPath: string
  readonly path: string
  /** The cgroup device permissions: any of `r` (read), `w` (write) and `m` (mknod). */
  readonly permissions: string
}

export type Security = {
  readonly privileged?: true
  /** If set, processes may gain privileges, for example through setuid binaries. */
  readonly allowPrivilegeEscalation?: true
  readonly readOnlyRootFilesystem?: true
  /** If set, the container starts only if its user is known not to be root. */
  readonly runAsNonRoot?: true
  readonly capAdd?: readonly string[]
  readonly capDrop?: readonly string[]
  readonly devices?: readonly Device[]
  /** The seccomp, AppArmor and SELinux options, in the format of Docker Engine's `SecurityOpt`. */
  readonly profiles?: readonly string[]
}
