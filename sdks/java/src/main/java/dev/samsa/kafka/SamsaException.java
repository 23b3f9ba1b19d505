package dev.samsa.kafka;

/** Thrown if the broker cannot be started or reached, or if it rejects a call. */
public class SamsaException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  SamsaException(String message) {
    super(message);
  }

  SamsaException(String message, Throwable cause) {
    super(message, cause);
  }
}
