// Authorization with allow.everyone.if.no.acl.found. A resource with ACLs is accessible only to the
// users that they allow, and any other resource is accessible to all users.
import { asksEverybody } from './ask-everybody.ts'
import { groupQuestions } from './groups.ts'
import { recordQuestions, topicQuestions } from './records.ts'
import { aclsByExactName } from './world.ts'

export const unlisted = asksEverybody(
  'security-unlisted',
  async (world, t) => [
    ...recordQuestions(world),
    ...topicQuestions(world),
    ...(await groupQuestions(world, t)),
  ],
  aclsByExactName,
)
