package dev.samsa.kafka.probe;

import java.util.Arrays;

/** Describes the exception of a failed test. */
final class Failures {
  private static final int MAX_MESSAGE_LENGTH = 2000;
  private static final String SPRING_TEST_UTILS = "org.springframework.kafka.test.utils.";

  private Failures() {}

  /**
   * Returns the exception that a failed assertion hides, or else the failure itself. JUnit adds the
   * exceptions of assertAll and of AfterEach methods as suppressed. A timeout is left as it is,
   * because it suppresses the exception with which the test reacted to the interrupt.
   */
  static Throwable worstOf(Throwable failure) {
    if (!kindOf(failure).equals("assertion")) {
      return failure;
    }
    return Arrays.stream(failure.getSuppressed())
        // Reactor and Kotlin attach exceptions that only carry a stack trace.
        .filter(one -> !one.getClass().getName().matches("(reactor|kotlinx)\\..*"))
        .filter(one -> !"#block terminated with an error".equals(one.getMessage()))
        .filter(one -> kindOf(one).equals("exception"))
        .findFirst()
        .orElse(failure);
  }

  /** Returns "timeout", "assertion" or "exception". */
  static String kindOf(Throwable failure) {
    String type = failure.getClass().getSimpleName();
    String message = String.valueOf(failure.getMessage());
    if (failure instanceof AssertionError) {
      // JUnit's assertTimeout and assertTimeoutPreemptively.
      boolean isLate = message.contains("execution timed out after ")
          || message.contains("execution exceeded timeout of ");
      return isLate ? "timeout" : "assertion";
    }
    if (type.endsWith("TimeoutException") || type.equals("TestTimedOutException")) {
      // Awaitility's untilAsserted gives the last failed assertion as the cause.
      return failure.getCause() instanceof AssertionError ? "assertion" : "timeout";
    }
    if (failure instanceof IllegalStateException && isFromSpringTestUtils(failure)) {
      if (message.startsWith("More than one record")) {
        return "assertion";
      }
      if (message.startsWith("No records found") || message.endsWith(" partitions")) {
        return "timeout";
      }
    }
    return "exception";
  }

  static String messageOf(Throwable failure) {
    String message = failure.getMessage();
    String text = failure.getClass().getSimpleName() + (message == null ? "" : ": " + message);
    return text.substring(0, Math.min(text.length(), MAX_MESSAGE_LENGTH));
  }

  /** KafkaTestUtils and ContainerTestUtils report failed expectations as IllegalStateException. */
  private static boolean isFromSpringTestUtils(Throwable failure) {
    return Arrays.stream(failure.getStackTrace())
        .anyMatch(frame -> frame.getClassName().startsWith(SPRING_TEST_UTILS));
  }
}
