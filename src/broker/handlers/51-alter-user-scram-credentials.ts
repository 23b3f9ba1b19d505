// AlterUserScramCredentials: sets and deletes credentials of users (KIP-554); asks the controller.
import { askController } from './ask-controller.ts'
import { handleCall } from './call-handlers.ts'

export const alterUserScramCredentials = handleCall(
  'alterUserScramCredentials',
  (context, request) => {
    // The request's bytes are borrowed, and a controller may be found only after a while.
    const upsertions = request.upsertions.map((user) => ({
      ...user,
      salt: Buffer.from(user.salt),
      saltedPassword: Buffer.from(user.saltedPassword),
    }))
    return askController(context, 'alterUserScramCredentials', { ...request, upsertions })
  },
)
