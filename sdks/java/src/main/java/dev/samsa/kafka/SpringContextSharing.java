package dev.samsa.kafka;

import java.lang.reflect.Field;
import java.util.Arrays;
import org.springframework.core.Ordered;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.TestExecutionListener;
import org.springframework.test.context.support.DefaultTestContext;

/**
 * Keeps a nested class in the context of its enclosing class, and so on its broker.
 *
 * <p>Since Spring 7.1, the classes of {@code @SpringBootTest(classes = ...)} are listed once for
 * each enclosing class and superclass. The list is part of the key in Spring's context cache, so a
 * second application would start. No extension point precedes that key, so this listener removes
 * the repetitions by reflection. META-INF/spring.factories registers it.
 */
final class SpringContextSharing implements TestExecutionListener, Ordered {
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void beforeTestClass(TestContext test) {
    removeRepeatedClasses(test);
  }

  /** With one instance for the whole class, this comes first. */
  @Override
  public void prepareTestInstance(TestContext test) {
    removeRepeatedClasses(test);
  }

  static void removeRepeatedClasses(TestContext test) {
    if (!(test instanceof DefaultTestContext)
        || !TestContextAnnotationUtils.hasAnnotation(test.getTestClass(), SamsaKafka.class)) {
      return;
    }
    try {
      var key = (MergedContextConfiguration)
          fieldOf(DefaultTestContext.class, "mergedConfig").get(test);
      Class<?>[] distinct = Arrays.stream(key.getClasses()).distinct().toArray(Class<?>[]::new);
      // The key of a cached context must not change.
      if (distinct.length < key.getClasses().length && !test.hasApplicationContext()) {
        fieldOf(MergedContextConfiguration.class, "classes").set(key, distinct);
      }
    } catch (NoSuchFieldException otherSpringVersion) {
      // The tests can still run, with the contexts that Spring chooses.
    } catch (IllegalAccessException denied) {
      throw new SamsaException(
          "Cannot give " + test.getTestClass().getName() + " the broker of its enclosing class. "
              + "Move the classes of @SpringBootTest to @ContextConfiguration.",
          denied);
    }
  }

  private static Field fieldOf(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
