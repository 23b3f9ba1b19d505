// The error for an invalid expression or time zone. Its message can be shown to the user.

export class InvalidSearch extends Error {
  override readonly name = 'InvalidSearch'
}
