/** Type declarations for the parts of `dns-packet` that Tutti uses. The package ships none. */
declare module 'dns-packet' {
  type Question = { readonly name: string; readonly type: string; readonly class?: string }
  type Entry = {
    readonly name: string
    /** The record type, or a string such as `UNKNOWN_99` if the package does not know the type's number. */
    readonly type: string
    readonly ttl?: number
    readonly data?: unknown
    /** Set only on `OPT` (EDNS) records. */
    readonly udpPayloadSize?: number
  }
  type Coder<Item> = {
    encode(item: Item): Buffer
    /** Throws if the bytes are malformed. */
    readonly decode: {
      (bytes: Buffer, offset: number): Item /** The number of bytes that the last call consumed. */
      readonly bytes: number
    }
  }
  const packet: {
    readonly question: Coder<Question>
    readonly answer: Coder<Entry>
    encode(message: {
      readonly type: 'query' | 'response'
      readonly id: number
      readonly flags: number
      readonly questions: readonly Question[]
      readonly answers?: readonly Entry[]
    }): Buffer
    /** Throws if the bytes are not a valid DNS message. */
    decode(bytes: Buffer): {
      readonly id: number
      readonly flags: number
      readonly questions: readonly Question[]
      readonly answers: readonly Entry[]
    }
  }
  export default packet
}
