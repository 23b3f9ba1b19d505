package dev.samsa.kafka.probe;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Names tests, as in com.shop.OrderTest.ships[2]. Users commit these names, so they avoid display
 * names, which may contain random arguments.
 */
final class TestNames {
  /** The segment of a unique ID for a parameterized, repeated or dynamic test. */
  private static final Pattern INVOCATION = Pattern.compile(":#(\\d+)]");

  private TestNames() {}

  static String of(TestPlan plan, TestIdentifier test) {
    Deque<TestIdentifier> path = new ArrayDeque<>();
    for (TestIdentifier one = test; one != null; one = plan.getParent(one).orElse(null)) {
      path.addFirst(one);
    }
    // The outermost method counts, because a dynamic test can name any method as its source.
    for (TestIdentifier one : path) {
      Optional<String> method = methodOf(one.getSource());
      if (method.isPresent()) {
        return method.get() + invocationsOf(test);
      }
    }
    TestSource source = test.getSource().orElse(null);
    if (source instanceof ClassSource container && !test.isTest()) {
      return container.getClassName();
    }
    // The first element is the test engine.
    return path.stream()
        .skip(path.size() > 1 ? 1 : 0)
        .map(TestIdentifier::getDisplayName)
        .collect(Collectors.joining(" > "));
  }

  /** Returns CLASS.METHOD if the source is a method. */
  static Optional<String> methodOf(Optional<TestSource> source) {
    return source
        .filter(MethodSource.class::isInstance)
        .map(MethodSource.class::cast)
        .map(method -> method.getClassName() + "." + method.getMethodName());
  }

  static String withoutInvocations(String name) {
    return name.replaceFirst("(\\[\\d+])+$", "");
  }

  private static String invocationsOf(TestIdentifier test) {
    StringBuilder indexes = new StringBuilder();
    for (Matcher found = INVOCATION.matcher(test.getUniqueId()); found.find(); ) {
      indexes.append('[').append(found.group(1)).append(']');
    }
    return indexes.toString();
  }
}
