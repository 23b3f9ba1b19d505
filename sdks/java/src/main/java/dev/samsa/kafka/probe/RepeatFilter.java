package dev.samsa.kafka.probe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Selects the tests that `samsa run --chaos` repeats, if SAMSA_TEST_ONLY names a file with one test
 * or class per line. All invocations of a method run, because JUnit discovers only the method.
 */
public final class RepeatFilter implements PostDiscoveryFilter {
  /** Null if all tests run. */
  private final Set<String> names = read(System.getenv("SAMSA_TEST_ONLY"));

  /** Called by JUnit's service loader. */
  public RepeatFilter() {}

  @Override
  public FilterResult apply(TestDescriptor test) {
    boolean isKept = names == null
        || TestLogListener.isPlanRunning()
        || TestNames.methodOf(test.getSource()).map(this::isListed).orElse(true);
    return isKept ? FilterResult.included(null) : FilterResult.excluded("Not repeated by Samsa");
  }

  private boolean isListed(String method) {
    return names.contains(method)
        || names.stream().anyMatch(name -> isInClass(method, name));
  }

  private static boolean isInClass(String method, String className) {
    return method.startsWith(className + ".") || method.startsWith(className + "$");
  }

  private static Set<String> read(String file) {
    if (file == null || file.isEmpty()) {
      return null;
    }
    try {
      return Files.readAllLines(Path.of(file)).stream()
          .map(TestNames::withoutInvocations)
          .collect(Collectors.toSet());
    } catch (IOException | InvalidPathException error) {
      System.err.println("[samsa] Running all tests, as SAMSA_TEST_ONLY is unreadable: " + error);
      return null;
    }
  }
}
