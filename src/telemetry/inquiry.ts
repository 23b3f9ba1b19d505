// How `samsa findings` and `samsa flow` ask a broker for a report. They use the Kafka port, so the
// report always comes from the broker at that address, also behind TLS, SASL or a port mapping.
//
// An inquiry is a DescribeConfigs request for one broker resource whose name is not a broker ID, so
// no Kafka client sends it and other brokers reject it. Its only configuration key is the password,
// if there is one. The values in the response are consecutive pieces of one JSON text.

/** The resource name is this prefix followed by the name of the report. */
export const INQUIRY_PREFIX = 'samsa-report:'

/** The response to an inquiry with a missing or wrong password. */
export interface PasswordRequired {
  readonly isPasswordRequired: true
}

/** Resolves with a report, `NotWatched` or `PasswordRequired`. */
export type Inquire = (about: string, password: string | undefined) => Promise<object>
