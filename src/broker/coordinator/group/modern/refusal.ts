// Why a heartbeat of a newer group protocol is refused: the code for the client, a sentence for
// people.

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
