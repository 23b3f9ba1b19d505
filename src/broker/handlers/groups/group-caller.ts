// Describes the caller for the group coordinator in Apache Kafka's format, as shown by
// DescribeGroups and stored in the group's records. The client ID is never null, and the host is
// formatted like Java's InetAddress.
import type { Caller } from '../../coordinator/group/messages.ts'
import { javaAddress } from '../../../net/java-address.ts'
import type { RequestContext } from '../dispatch/handler.ts'
import { LIBRDKAFKA } from '../../../net/client-software.ts'

export function callerOf(
  context: Pick<RequestContext<never>, 'version' | 'clientId' | 'connection'>,
): Caller {
  const { id, socket, softwareName, softwareVersion } = context.connection
  return {
    apiVersion: context.version,
    clientId: context.clientId ?? '',
    clientHost: javaHost(socket.remote.host),
    connection: id,
    socket,
    isLibrdkafka: LIBRDKAFKA.test(softwareName) || LIBRDKAFKA.test(softwareVersion),
  }
}

/** Formats an address like Java's InetAddress, for example "/127.0.0.1". */
export function javaHost(address: string): string {
  return `/${javaAddress(address)}`
}
