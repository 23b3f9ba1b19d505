// The error code and message of a Kafka response.
import { defaultMessages, errors, type ErrorWithMessage } from '../../../protocol/errors.ts'

export interface ApiError {
  readonly code: number
  readonly message: string | null
}

export const NO_ERROR: ApiError = { code: 0, message: null }

export function apiError(code: number, message: string | null): ApiError {
  return { code, message }
}

export function defaultApiError(name: ErrorWithMessage): ApiError {
  return apiError(errors[name], defaultMessages[name])
}
