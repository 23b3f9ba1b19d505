// The names that Kafka Streams and Samsa's streams give to an application's internal topics. A
// broker knows these topics only for the streams protocol, so all other code goes by their names.

export const REPARTITION_SUFFIX = '-repartition'
const CHANGELOG_SUFFIX = '-changelog'
/** A foreign-key join repartitions through two topics, whose names are given or generated. */
const NAMED_JOIN_TOPIC = /-subscription-(registration|response)-topic$/
const GENERATED_JOIN_TOPIC = /-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$/

export function changelogTopic(applicationId: string, store: string): string {
  return `${applicationId}-${store}${CHANGELOG_SUFFIX}`
}

/** Like `isRepartitionTopic`, it accepts any application's topic if `applicationId` is omitted. */
export function isChangelogTopic(topic: string, applicationId?: string): boolean {
  return isOf(topic, applicationId) && topic.endsWith(CHANGELOG_SUFFIX)
}

export function isRepartitionTopic(topic: string, applicationId?: string): boolean {
  const isOfJoin = NAMED_JOIN_TOPIC.test(topic) || GENERATED_JOIN_TOPIC.test(topic)
  return isOf(topic, applicationId) && (topic.endsWith(REPARTITION_SUFFIX) || isOfJoin)
}

/**
 * The topics of a named join count only with `applicationId`, because a user's topic can have such
 * a name, as in billing-subscription-response-topic.
 */
export function isStreamsTopic(topic: string, applicationId?: string): boolean {
  if (applicationId === undefined && NAMED_JOIN_TOPIC.test(topic)) return false
  return isChangelogTopic(topic, applicationId) || isRepartitionTopic(topic, applicationId)
}

function isOf(topic: string, applicationId: string | undefined): boolean {
  return applicationId === undefined || topic.startsWith(`${applicationId}-`)
}
