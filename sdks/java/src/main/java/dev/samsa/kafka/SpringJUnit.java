package dev.samsa.kafka;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** The JUnit extension's calls to Spring. This class is loaded only for Spring tests. */
final class SpringJUnit {
  private SpringJUnit() {}

  /** Loads the test's application context, and returns its fixture or null if it has none. */
  static ManagedFixture fixtureOf(ExtensionContext context) {
    return SpringFixture.in(SpringExtension.getApplicationContext(context));
  }

  /** Returns whether Spring autowires this parameter. */
  static boolean resolves(ParameterContext parameter, ExtensionContext context) {
    return new SpringExtension().supportsParameter(parameter, context);
  }
}
