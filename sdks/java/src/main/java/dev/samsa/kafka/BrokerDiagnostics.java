package dev.samsa.kafka;

/** Carries the broker's diagnostics as a suppressed exception of a failed test. */
final class BrokerDiagnostics extends Exception {
  private static final long serialVersionUID = 1L;

  BrokerDiagnostics(String text) {
    super("\n" + text, null, false, false);
  }
}
