// The ApiVersions request that starts a connection to another node. It identifies this client
// software and fetches the peer's versions. A node that does not support the request's version
// responds in version 0 (KIP-511).
import { CLIENT_SOFTWARE } from '../../base/version.ts'
import { ApiVersions } from '../../protocol/api/18-api-versions.ts'
import { errors } from '../../protocol/errors.ts'
import { reader } from '../../protocol/schema/codec.ts'
import type { Reader } from '../../protocol/wire/reader.ts'

/** Builds the ApiVersions call for Peer.call. */
export function versionsCall(version: number) {
  const read = (source: Reader) => {
    const errorCode = source.remaining() >= 2 ? source.buffer.readInt16BE(source.position) : 0
    const isOld = errorCode === errors.UNSUPPORTED_VERSION
    return reader(ApiVersions.response, isOld ? 0 : version)(source)
  }
  return { api: ApiVersions, version, draft: CLIENT_SOFTWARE, isKept: true, read }
}
