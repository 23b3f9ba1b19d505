// AlterUserScramCredentials: sets and deletes credentials of users (KIP-554); asks the controller.
import { AlterUserScramCredentials } from '../../../protocol/api/51-alter-user-scram-credentials.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof AlterUserScramCredentials>
type Reply = ResponseDraft<typeof AlterUserScramCredentials>

export const alterUserScramCredentials = handle(
  AlterUserScramCredentials,
  '0',
  (context: RequestContext<Reply>, request: Request) => {
    // The request's bytes are borrowed, and a controller may be found only after a while.
    const upsertions = request.upsertions.map((user) => ({
      ...user,
      salt: Buffer.from(user.salt),
      saltedPassword: Buffer.from(user.saltedPassword),
    }))
    return askController(context, 'alterUserScramCredentials', { ...request, upsertions })
  },
)
