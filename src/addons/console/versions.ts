// The versions of the things that the console's forms change. A form sends the version with which
// it was opened, and the server rejects the change if the current one differs. The page and the
// server both compute them here.
import type { GroupOffset, Setting, TransactionInfo, UserInfo } from './contract.ts'

/** A topic's version is its ID, which changes when the topic is recreated. */
export function topicVersion({ id }: { readonly id: string }): string {
  return id
}

export function settingVersion(setting: Setting | undefined): string {
  return JSON.stringify([setting?.source, setting?.value, setting?.inherited])
}

export function offsetsVersion(
  offsets: readonly Pick<GroupOffset, 'topic' | 'partition' | 'committed'>[],
): string {
  const known = offsets.filter(({ committed }) => committed !== null)
  return known
    .map(({ topic, partition, committed }) => `${topic}-${partition}:${committed}`)
    .toSorted()
    .join()
}

export function transactionVersion(of: Pick<TransactionInfo, 'producerId' | 'startedAt'>): string {
  return `${of.producerId} ${of.startedAt}`
}

/** A user who does not exist has no mechanisms. */
export function userVersion(mechanisms: UserInfo['mechanisms']): string {
  return mechanisms.toSorted().join()
}

export function subjectVersion(latest: number | undefined): string {
  return `${latest ?? 'none'}`
}
