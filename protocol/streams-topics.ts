// The names that Kafka Streams and Samsa's streams give to an application's internal topics. A
// broker knows these topics only for the streams protocol, so all other code goes by their names.

export const REPARTITION_SUFFIX = '-repartition'
const CHANGELOG_SUFFIX = '-changelog'
/** A foreign-key join repartitions through two topics, whose names are given or generated. */
const JOIN_TOPIC =
  /-(subscription-(registration|response)|KTABLE-FK-JOIN-SUBSCRIPTION-[A-Z]+-\d+)-topic$/

export function changelogTopic(applicationId: string, store: string): string {
  return `${applicationId}-${store}${CHANGELOG_SUFFIX}`
}

/** Like the functions below, it accepts any application's topic if `applicationId` is omitted. */
export function isChangelogTopic(topic: string, applicationId?: string): boolean {
  return isOf(topic, applicationId) && topic.endsWith(CHANGELOG_SUFFIX)
}

export function isRepartitionTopic(topic: string, applicationId?: string): boolean {
  return (
    isOf(topic, applicationId) && (topic.endsWith(REPARTITION_SUFFIX) || JOIN_TOPIC.test(topic))
  )
}

export function isStreamsTopic(topic: string, applicationId?: string): boolean {
  return isChangelogTopic(topic, applicationId) || isRepartitionTopic(topic, applicationId)
}

function isOf(topic: string, applicationId: string | undefined): boolean {
  return applicationId === undefined || topic.startsWith(`${applicationId}-`)
}
