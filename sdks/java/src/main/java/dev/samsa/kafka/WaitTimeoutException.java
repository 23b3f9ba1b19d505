package dev.samsa.kafka;

/** Thrown if a wait times out. The message describes what the broker saw instead. */
public final class WaitTimeoutException extends SamsaException {
  private static final long serialVersionUID = 1L;

  WaitTimeoutException(String message) {
    super(message);
  }
}
