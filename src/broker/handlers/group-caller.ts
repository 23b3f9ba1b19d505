// Who asks the group coordinator, in Kafka's words: the client id without null, and the host as
// Java's InetAddress prints it, which is what DescribeGroups and the group's records show.
import type { Caller } from '../coordinator/group/messages.ts'
import { javaAddress } from '../../net/java-address.ts'
import type { RequestContext } from './handler.ts'

export function callerOf(
  context: Pick<RequestContext<never>, 'version' | 'clientId' | 'connection'>,
): Caller {
  const { socket } = context.connection
  return {
    apiVersion: context.version,
    clientId: context.clientId ?? '',
    clientHost: javaHost(socket.remote.host),
    connection: socket.id,
  }
}

/** Such as "/127.0.0.1". */
export function javaHost(address: string): string {
  return `/${javaAddress(address)}`
}
