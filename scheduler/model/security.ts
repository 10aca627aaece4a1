/** What a container may do beyond the safe defaults, and what it may not. What weakens them needs the permission `host-mounts`. */

export type Device = {
  readonly hostPath: string
  readonly path: string
  /** Of `rwm`: read, write, make. */
  readonly permissions: string
}

export type Security = {
  readonly privileged?: true
  /** Programs may gain rights, as by setuid. */
  readonly allowPrivilegeEscalation?: true
  readonly readOnlyRootFilesystem?: true
  /** The container does not start unless its user is known to differ from root. */
  readonly runAsNonRoot?: true
  readonly capAdd?: readonly string[]
  readonly capDrop?: readonly string[]
  readonly devices?: readonly Device[]
  /** For seccomp, AppArmor and SELinux, in the format of Docker Engine's `SecurityOpt`. */
  readonly profiles?: readonly string[]
}
