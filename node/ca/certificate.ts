/**
 * Encodes and parses X.509 certificates (RFC 5280). Every node loads this file, so to save memory it uses only the
 * ASN.1 packages on which `@peculiar/x509` is built (see node/docs/costs.md), and signs with `node:crypto`.
 */
import { createHash, createPublicKey, type KeyObject, sign } from 'node:crypto'
import { isIP } from 'node:net'
import { AsnConvert, OctetString } from '@peculiar/asn1-schema'
import * as x509 from '@peculiar/asn1-x509'

export type CertificateParts = {
  /** The serial number as an unsigned big-endian integer. */
  readonly serial: Uint8Array
  /** `issuer` and `subject` are common names (CN). */
  readonly issuer: string
  readonly subject: string
  readonly fromMs: number
  readonly untilMs: number
  /** The subject's public key, as DER-encoded SPKI. */
  readonly publicKey: Buffer
  readonly extensions: readonly x509.Extension[]
  /** The issuer's private key, which must be EC P-256. */
  readonly signedBy: KeyObject
}

const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2'
const COMMON_NAME = '2.5.4.3'

/** Builds and signs a certificate, and returns it in DER. */
export const certificate = (parts: CertificateParts): Buffer => {
  const signatureAlgorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 })
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: encodeSerial(parts.serial),
    signature: signatureAlgorithm,
    issuer: buildName(parts.issuer),
    validity: new x509.Validity({ notBefore: new Date(parts.fromMs), notAfter: new Date(parts.untilMs) }),
    subject: buildName(parts.subject),
    subjectPublicKeyInfo: AsnConvert.parse(parts.publicKey, x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions([...parts.extensions]),
  })
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), parts.signedBy)
  const signatureValue = Uint8Array.from(signature).buffer
  const signed = new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue })
  return Buffer.from(AsnConvert.serialize(signed))
}

/** DER requires the shortest two's complement encoding of an integer, and the library writes the bytes unchanged. */
const encodeSerial = (serial: Uint8Array): ArrayBuffer => {
  const digits = serial.subarray(serial.findIndex(byte => byte !== 0))
  return Uint8Array.from(digits[0]! < 0x80 ? digits : [0, ...digits]).buffer
}

const buildName = (commonName: string): x509.Name => {
  const value = new x509.AttributeValue({ utf8String: commonName })
  const attribute = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value })
  return new x509.Name([new x509.RelativeDistinguishedName([attribute])])
}

export const spkiOf = (key: KeyObject): Buffer =>
  (key.type === 'private' ? createPublicKey(key) : key).export({ format: 'der', type: 'spki' })

const keyIdOf = (spki: Buffer): Buffer => createHash('sha256').update(spki).digest().subarray(0, 20)

const extension = (extnID: string, value: object, { critical = false } = {}): x509.Extension =>
  new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) })

const CRITICAL = { critical: true }
const { cRLSign, digitalSignature, keyCertSign } = x509.KeyUsageFlags

/** The extensions of a CA certificate that may sign server certificates, but no intermediate CAs. */
export const caExtensions = (spki: Buffer): readonly x509.Extension[] => [
  extension(
    x509.id_ce_basicConstraints,
    new x509.BasicConstraints({ cA: true, pathLenConstraint: 0 }),
    CRITICAL,
  ),
  extension(x509.id_ce_keyUsage, new x509.KeyUsage(keyCertSign | cRLSign), CRITICAL),
  extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(keyIdOf(spki))),
]

/**
 * The extensions of a TLS server certificate for these hostnames and IP addresses. `ca` is the issuer's public key
 * (SPKI).
 */
export const serverExtensions = (
  spki: Buffer,
  ca: Buffer,
  hosts: readonly string[],
): readonly x509.Extension[] => [
  extension(x509.id_ce_basicConstraints, new x509.BasicConstraints(), CRITICAL),
  extension(x509.id_ce_keyUsage, new x509.KeyUsage(digitalSignature), CRITICAL),
  extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage([x509.id_kp_serverAuth])),
  extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(hosts.map(buildHostName))),
  extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(keyIdOf(spki))),
  extension(
    x509.id_ce_authorityKeyIdentifier,
    new x509.AuthorityKeyIdentifier({ keyIdentifier: new x509.KeyIdentifier(keyIdOf(ca)) }),
  ),
]

/**
 * Embeds application data as a subject alternative name of type otherName. A custom extension would need a UUID-based
 * OID, and Go clients reject certificates with such an extension, because they allow at most 31 bits per OID arc.
 */
export const ownExtension = (typeId: string, bytes: Buffer): x509.Extension => {
  // The value is encoded like an extension, because released clients search for the OID followed by the bytes.
  const value = AsnConvert.serialize(
    new x509.Extension({ extnID: typeId, extnValue: new OctetString(bytes) }),
  )
  const name = new x509.GeneralName({ otherName: new x509.OtherName({ typeId, value }) })
  return extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName([name]))
}

const buildHostName = (host: string): x509.GeneralName => {
  if (isIP(host) === 0) return new x509.GeneralName({ dNSName: host })
  // The library parses neither an IPv6 zone nor the dotted suffix of `::ffff:1.2.3.4`. Strip the zone, and let the
  // URL parser normalize the suffix.
  const iPAddress =
    isIP(host) === 4 ? host : new URL(`http://[${host.replace(/%.*$/, '')}]/`).hostname.slice(1, -1)
  return new x509.GeneralName({ iPAddress })
}

/**
 * Returns the serial number, including its sign byte, and the authority key identifier if there is one. Throws for
 * invalid DER.
 */
export const parseIdentifiers = (der: Buffer): { serial: Buffer; authorityKeyId: Buffer | null } => {
  const { serialNumber, extensions } = AsnConvert.parse(der, x509.Certificate).tbsCertificate
  const value = extensions?.find(({ extnID }) => extnID === x509.id_ce_authorityKeyIdentifier)?.extnValue
  const keyId = value && AsnConvert.parse(value, x509.AuthorityKeyIdentifier).keyIdentifier
  return { serial: Buffer.from(serialNumber), authorityKeyId: keyId ? Buffer.from(keyId.buffer) : null }
}
