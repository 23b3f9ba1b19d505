package dev.samsa.kafka;

import java.util.List;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Applies {@link SamsaKafka} to Spring tests. META-INF/spring.factories registers this class. */
final class SpringCustomizerFactory implements ContextCustomizerFactory {
  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    SamsaKafka annotation =
        TestContextAnnotationUtils.findMergedAnnotation(testClass, SamsaKafka.class);
    return annotation == null ? null : new Customizer(annotation);
  }

  /** Spring shares a cached context between test classes whose customizers are equal. */
  private record Customizer(SamsaKafka annotation) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      SpringFixture.install(context, annotation);
    }

    /** Spring logs its customizers, and the annotation may contain passwords. */
    @Override
    public String toString() {
      return "@SamsaKafka";
    }
  }
}
