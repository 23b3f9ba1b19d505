package dev.samsa.kafka;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;

/** Injects the fixture into the non-final fields of type {@link TestKafka}. */
final class FixtureFields {
  /** The fixtures that were injected. A field that holds any other fixture belongs to the test. */
  private static final Set<TestKafka> INJECTED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private FixtureFields() {}

  /**
   * Sets the static fields of a class and its superclasses, and their instance fields unless the
   * instance is null. The supplier is called only if there is a field to set.
   */
  static void inject(Class<?> testClass, Object instance, Supplier<TestKafka> fixture) {
    for (Class<?> type = testClass; type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        int modifiers = field.getModifiers();
        if (field.getType() == TestKafka.class
            && !Modifier.isFinal(modifiers)
            && (instance != null || Modifier.isStatic(modifiers))) {
          set(field, instance, fixture);
        }
      }
    }
  }

  private static void set(Field field, Object instance, Supplier<TestKafka> fixture) {
    try {
      field.setAccessible(true);
      Object current = field.get(instance);
      if (current == null || INJECTED.contains(current)) {
        TestKafka kafka = fixture.get();
        INJECTED.add(kafka);
        field.set(instance, kafka);
      }
    } catch (IllegalAccessException error) {
      throw new SamsaException("Cannot inject the fixture into " + field + ": " + error, error);
    }
  }
}
