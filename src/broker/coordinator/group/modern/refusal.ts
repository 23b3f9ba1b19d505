// The error result of a consumer, share or streams group request: an error code and a
// human-readable message.

export interface Refusal {
  readonly errorCode: number
  readonly errorMessage: string
}

export function refuse(errorCode: number, errorMessage: string): Refusal {
  return { errorCode, errorMessage }
}

export function isRefusal(value: object): value is Refusal {
  return 'errorCode' in value && value.errorCode !== 0
}
