// Creates the authorizer if authorizer.class.name is set. `supported.ts` has already checked that
// the class is Kafka's StandardAuthorizer or one of its predecessors.
import { superUsers } from '../../config/supported.ts'
import { Authorizer } from '../controller/authorizer.ts'
import type { MetadataImage } from '../controller/image.ts'
import { DenialLog } from '../controller/denial-log.ts'
import type { BrokerEnvironment } from '../lifecycle/environment.ts'

/** Returns null if no authorizer is configured, in which case every operation is allowed. */
export function authorizerOf(
  { config, clock, log }: Pick<BrokerEnvironment, 'config' | 'clock' | 'log'>,
  image: () => MetadataImage,
): Authorizer | null {
  if (config.get('authorizer.class.name') === '') return null
  const rejections = new DenialLog(clock, (line) => log.info(line))
  return new Authorizer({
    superUsers: new Set(superUsers(config)),
    allowsUnlisted: config.get('allow.everyone.if.no.acl.found'),
    image,
    rejected: (right) => rejections.rejected(right),
  })
}
