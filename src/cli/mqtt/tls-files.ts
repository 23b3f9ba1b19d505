// The TLS options of `samsa mqtt`: the CA certificates, and the bridge's own certificate and key.
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { secureContextError, type TlsSettings } from '../../net/tls-context.ts'
import type { TlsNetworkOptions } from '../../net/tls-network.ts'
import { readPem, StoreError } from '../../security/stores.ts'
import { type CommandContext, latestText } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'

const NAMES = ['ca-file', 'cert-file', 'key-file'] as const

type TlsFiles = Readonly<Record<(typeof NAMES)[number], string | undefined>>

/** The files are reread for each connection, so that they can be renewed. Throws StartFailure. */
export function tlsOptionsOf(
  context: CommandContext,
  files: TlsFiles,
  isSecure: boolean,
): TlsNetworkOptions {
  const [ca, certificate, key] = NAMES.map((name) => {
    const path = files[name]
    if (path === undefined) return undefined
    const text = latestText(context, path, readText(context, path))
    if (isSecure) return text
    throw usageFailure(
      `--${name} requires a TLS connection. Use --connect mqtts://HOST or wss://HOST.`,
    )
  })
  if (certificate === undefined) {
    if (key !== undefined) throw usageFailure('--key-file requires --cert-file.')
    return { ...(ca && { ca }) }
  }
  const read = (): TlsSettings => identityOf([...new Set([certificate(), key?.()])].join('\n'))
  let last = read()
  const identity = (): TlsSettings => {
    try {
      last = read()
    } catch (error) {
      // During a renewal, one file is replaced before the other.
      if (!(error instanceof StartFailure)) throw error
    }
    return last
  }
  return { ...(ca && { ca }), identity }
}

/** Returns the advice for an MQTT broker that ends the TLS connection before it responds. */
export function certificateAdvice(files: TlsFiles): string {
  return files['cert-file'] === undefined
    ? 'if the port has no TLS, use mqtt://, and ' +
        'if the broker requires a client certificate, pass --cert-file and --key-file'
    : 'check that the broker trusts the certificate in --cert-file, and that it has not expired'
}

function identityOf(pem: string): TlsSettings {
  if (/BEGIN ENCRYPTED|DEK-Info/.test(pem))
    throw certificateFailure("the private key is encrypted. Decrypt it with 'openssl pkey'")
  try {
    const [entry] = readPem(pem, null).keys
    if (entry === undefined) throw certificateFailure('no private key in PEM format was found')
    if (entry.chain.length === 0) throw certificateFailure('no certificate in PEM format was found')
    const identity = { ...entry, trusted: undefined }
    const error = secureContextError(identity)
    if (error === undefined) return identity
    throw certificateFailure(
      error.includes('mismatch') ? 'the key does not match the certificate' : error,
    )
  } catch (error) {
    throw error instanceof StoreError ? certificateFailure(error.message) : error
  }
}

function certificateFailure(reason: string): StartFailure {
  return usageFailure(`Cannot use --cert-file and --key-file: ${reason}.`)
}
