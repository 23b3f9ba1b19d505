package dev.samsa.kafka.probe;

import static org.junit.jupiter.api.Assertions.assertSame;

import org.junit.jupiter.api.Test;

class FailuresTest {
  @Test
  void anAssertionDoesNotHideALaterException() {
    Throwable assertion = new AssertionError("wrong offset");
    assertion.addSuppressed(new AssertionError("wrong count"));
    assertSame(assertion, Failures.worstOf(assertion));
    Throwable later = new IllegalStateException("consumer died");
    assertion.addSuppressed(later);
    assertSame(later, Failures.worstOf(assertion));
  }
}
