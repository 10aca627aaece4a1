/**
 * The policy for settings that Tutti does not implement: fields, labels, annotations or unit directives of any
 * compatibility API. A harmless setting produces a warning. A protective setting (one that restricts access, drops
 * privileges or guards data) causes the write to be rejected. Pure.
 */

export type UnsupportedSetting =
  /** A harmless setting. The string explains why it has no effect. */
  | { readonly warned: string }
  /** A setting that is protective, or essential to the workload. The string says what to do instead. */
  | { readonly refused: string }

/**
 * A workload label. A client that parses a file itself lists the ignored harmless settings in this label, for
 * `tutti explain`.
 */
export const IGNORED_FIELDS_LABEL = 'tutti.ignored-fields'

export type SettingsReview = {
  /** One warning for each harmless setting. */
  readonly warnings: readonly string[]
  /**
   * One error for each protective setting. If there is any, the write must be rejected, and a route that is already
   * stored must deny requests.
   */
  readonly rejections: readonly string[]
}

/** Sorts settings into warnings and rejections. A `null` setting is implemented, and is skipped. */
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

/** Words that mark a setting's name as protective. They match whole words, so `author` does not match `auth`. */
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
  // Adjacent words are also joined, to catch `readOnly` and `allow-list`.
  return words.some((word, at) => PROTECTIVE_WORDS.has(word) || PROTECTIVE_WORDS.has(word + words[at + 1]))
}

/** Classifies a setting that Tutti does not know at all. Fails closed if its name suggests a protection. */
export const classifyUnknown = (name: string): UnsupportedSetting =>
  soundsProtective(name)
    ? {
        refused: 'Tutti does not know this setting, and its name suggests a protection; correct or remove it',
      }
    : { warned: 'Tutti does not know this setting' }
