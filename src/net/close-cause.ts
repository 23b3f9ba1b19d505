// The reasons for closing a connection that the reports and their advice tell apart.
export type CloseCause =
  /** An HTTP request, or a TLS handshake, on a port that expects plain Kafka requests. */
  | 'http'
  | 'unexpected-tls'
  /** A Kafka request, or other plain bytes, on a TLS port. */
  | 'missing-tls'
  | 'not-tls'
  /** The client left during the TLS handshake, or did not finish it in time. */
  | 'unfinished-tls'
  /** The client does not trust the broker's certificate. */
  | 'broker-certificate'
  /** The client's certificate is missing or not accepted. */
  | 'client-certificate'
  /** Any other mismatch of the TLS settings. */
  | 'tls-settings'
  | 'missing-sasl'
  /** The SASL authentication failed, expired or was not completed. */
  | 'authentication'
  | 'request-size'
  | 'unsupported-version'
  | 'connection-limit'
  | 'connection-rate'
  | 'file-limit'
  | 'acks-zero'
