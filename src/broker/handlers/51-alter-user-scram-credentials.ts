// AlterUserScramCredentials: asks the controller to set or delete SCRAM credentials (KIP-554).
import { sendToController } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'

export const alterUserScramCredentials = handleCall(
  'alterUserScramCredentials',
  (context, request) => {
    // Copy the bytes, because the request's buffer is reused and finding the controller may take a
    // while.
    const upsertions = request.upsertions.map((user) => ({
      ...user,
      salt: Buffer.from(user.salt),
      saltedPassword: Buffer.from(user.saltedPassword),
    }))
    return sendToController(context, 'alterUserScramCredentials', { ...request, upsertions })
  },
)
