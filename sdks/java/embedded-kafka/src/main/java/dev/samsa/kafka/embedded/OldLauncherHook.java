package dev.samsa.kafka.embedded;

import org.junit.platform.launcher.TestExecutionListener;

/**
 * Replaces the brokers under a launcher that has no sessions, such as that of Surefire 2.22, which
 * Spring Boot uses up to 3.0. Such a launcher creates its listeners before it inspects the tests.
 */
public final class OldLauncherHook implements TestExecutionListener {
  /** Called by JUnit's service loader. */
  public OldLauncherHook() {
    // LauncherHook is preferred, because the service loader would wrap an error in its own.
    if (TestExecutionListener.class.getResource("LauncherSessionListener.class") == null) {
      try {
        Replacement.install();
      } catch (IllegalStateException error) {
        // Surefire shows only the service loader's error, without its cause.
        System.err.println(error.getMessage());
        throw error;
      }
    }
  }
}
