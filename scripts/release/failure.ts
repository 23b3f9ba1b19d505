// The error for problems that the person who builds a release can fix. It is printed without a stack.
export class ReleaseFailure extends Error {
  override readonly name = 'ReleaseFailure'
}
