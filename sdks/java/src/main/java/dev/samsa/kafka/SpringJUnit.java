package dev.samsa.kafka;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** The JUnit extension's calls to Spring. They fail if Spring is not on the class path. */
final class SpringJUnit {
  private SpringJUnit() {}

  /** Loads the test's application context, and returns its fixture or null if it has none. */
  static ManagedFixture fixtureOf(ExtensionContext context) {
    return SpringFixture.in(SpringExtension.getApplicationContext(context));
  }

  /** Returns whether the test's application context is in Spring's cache. */
  static boolean hasContext(ExtensionContext context) {
    var manager = new TestContextManager(context.getRequiredTestClass());
    SpringContextSharing.removeRepeatedClasses(manager.getTestContext());
    return manager.getTestContext().hasApplicationContext();
  }

  static ParameterResolver resolver() {
    return new SpringExtension();
  }
}
