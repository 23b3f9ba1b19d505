// DescribeUserScramCredentials: lists the SCRAM mechanisms and iteration counts of users (KIP-554).
import { DescribeUserScramCredentials } from '../../../protocol/api/50-describe-user-scram-credentials.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof DescribeUserScramCredentials>
type Response = ResponseDraft<typeof DescribeUserScramCredentials>
type Result = Response['results'][number]
type Credential = Result['credentialInfos'][number]

export const describeUserScramCredentials = handle(
  DescribeUserScramCredentials,
  '0',
  (context: RequestContext<Response>, request: Request): Response => {
    if (!authorizeOnCluster(context, 'DESCRIBE')) {
      const rejection = { errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, errorMessage: null }
      // As in Apache Kafka, these results omit the user name.
      const results = request.users?.map(() => ({ ...rejection, user: '', credentialInfos: [] }))
      return { throttleTimeMs: 0, ...rejection, results: results ?? [] }
    }
    const known = new Map<string, Credential[]>()
    for (const { name, mechanism, iterations } of context.node.metadata
      .image()
      .scramCredentials.values()) {
      known.set(name, [...(known.get(name) ?? []), { mechanism, iterations }])
    }
    const requested = request.users?.map((user) => user.name) ?? []
    const names = requested.length === 0 ? [...known.keys()] : [...new Set(requested)]
    const results = names.map((user) => {
      if (requested.filter((name) => name === user).length > 1) {
        return rejected(
          user,
          errors.DUPLICATE_RESOURCE,
          'The user appears more than once in the request.',
        )
      }
      const credentialInfos = known.get(user)
      return credentialInfos === undefined
        ? rejected(user, errors.RESOURCE_NOT_FOUND, 'The user has no SCRAM credentials.')
        : { user, errorCode: errors.NONE, errorMessage: '', credentialInfos }
    })
    return { throttleTimeMs: 0, errorCode: errors.NONE, errorMessage: '', results }
  },
)

function rejected(user: string, errorCode: number, why: string): Result {
  return { user, errorCode, errorMessage: `${why} (${user})`, credentialInfos: [] }
}
