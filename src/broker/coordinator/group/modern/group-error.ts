// The error result of a consumer, share or streams group request: an error code and a
// human-readable message.

export interface GroupError {
  readonly errorCode: number
  readonly errorMessage: string
}

export function groupError(errorCode: number, errorMessage: string): GroupError {
  return { errorCode, errorMessage }
}

export function isGroupError(value: object): value is GroupError {
  return 'errorCode' in value && value.errorCode !== 0
}
