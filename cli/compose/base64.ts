/** Base64 of UTF-8 strings without `Buffer`, because the dashboard runs the Compose reader in browsers. */

export const encodeBase64 = (text: string): string =>
  btoa(Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join(''))

export const decodeBase64 = (base64: string): string =>
  new TextDecoder().decode(Uint8Array.from(atob(base64), character => character.charCodeAt(0)))
