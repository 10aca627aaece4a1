/**
 * What happens to a setting that Tutti does not implement: a field, label, annotation or unit directive of any dialect. A harmless setting
 * gets a warning. A protective setting restricts access, drops privileges or guards data, so its write is rejected. Pure.
 */

export type UnsupportedSetting =
  /** Harmless. The text says why the setting has no effect. */
  | { readonly warned: string }
  /** Protective, or essential to the workload. The text says what to do instead. */
  | { readonly refused: string }

/** A workload label. Clients that read a file themselves list its harmless settings there, for `tutti explain`. */
export const IGNORED_FIELDS_LABEL = 'tutti.ignored-fields'

export type SettingsReview = {
  /** A sentence for each harmless setting. */
  readonly warnings: readonly string[]
  /** A sentence for each protective setting. The write must be rejected, and a route that is already stored must deny requests. */
  readonly rejections: readonly string[]
}

/** `null` stands for a setting that is implemented. */
export const reviewSettings = (
  settings: Iterable<readonly [name: string, setting: UnsupportedSetting | null]>,
): SettingsReview => {
  const warnings: string[] = []
  const rejections: string[] = []
  for (const [name, setting] of settings) {
    if (setting === null) continue
    if ('refused' in setting) rejections.push(`${name} is not supported: ${setting.refused}`)
    else warnings.push(`${name} has no effect: ${setting.warned}`)
  }
  return { warnings, rejections }
}

/** Words that mark a name as protective. They match whole words, so that `author` is not taken for `auth`. */
const PROTECTIVE_WORDS: ReadonlySet<string> = new Set(
  `acl allowlist apparmor auth authentication authorization basicauth blacklist blocklist capabilities chroot deny denylist digestauth
  encrypt encrypted encryption firewall forwardauth inaccessible isolation jwt middleware middlewares modsecurity mtls oauth oidc password
  private privileged privileges protect readonly restrict sandbox seccomp secure security selinux waf whitelist`.split(
    /\s+/,
  ),
)
const NAME_LENGTH_MAX = 256

/** Whether the name of an unknown setting suggests a protection, such as `auth-url`, `ProtectClock` or `security_context`. */
const soundsProtective = (name: string): boolean => {
  const words = name
    .slice(0, NAME_LENGTH_MAX)
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z\d]+/)
  // Pairs catch `readOnly` and `allow-list`.
  return words.some((word, at) => PROTECTIVE_WORDS.has(word) || PROTECTIVE_WORDS.has(word + words[at + 1]))
}

/** The class of a setting that no table lists. Fails closed if its name suggests a protection. */
export const classifyUnknown = (name: string): UnsupportedSetting =>
  soundsProtective(name)
    ? {
        refused: 'Tutti does not know this setting, and its name suggests a protection; correct or remove it',
      }
    : { warned: 'Tutti does not know this setting' }
