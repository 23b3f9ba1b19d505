package dev.samsa.kafka;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** The fixture of a Spring application context. It is closed together with the context. */
final class SpringFixture extends ManagedFixture {
  private static final String KAFKA_BEAN = "samsaKafka";
  private static final String FIXTURE_BEAN = SpringFixture.class.getName();
  private static final boolean HAS_SPRING_KAFKA = ClassUtils.isPresent(
      "org.springframework.kafka.listener.MessageListenerContainer",
      SpringFixture.class.getClassLoader());

  /** One entry for each context, because the levels of a @ContextHierarchy share the fixture. */
  private final List<SpringListeners> listeners = new CopyOnWriteArrayList<>();
  private final List<SpringProducers> producers = new CopyOnWriteArrayList<>();

  private SpringFixture(SamsaKafka annotation, Environment environment) {
    super(annotation, environment::resolvePlaceholders);
    kafka().shareSavedStates();
  }

  /** Returns the fixture of a context or of its ancestors, or null if there is none. */
  static SpringFixture in(ApplicationContext context) {
    return context != null && context.containsBean(FIXTURE_BEAN)
        ? context.getBean(FIXTURE_BEAN, SpringFixture.class)
        : null;
  }

  /** Connects a context that has not been refreshed yet to a fixture. */
  static void install(ConfigurableApplicationContext context, SamsaKafka annotation) {
    SpringFixture inherited = in(context.getParent());
    SpringFixture fixture = inherited == null ? register(context, annotation) : inherited;
    // A level of a @ContextHierarchy can start after the first test.
    fixture.continueStartup();
    SpringKafkaProperties.apply(context, fixture.kafka());
    if (HAS_SPRING_KAFKA) {
      fixture.listeners.add(new SpringListeners(context, fixture.kafka()));
      fixture.producers.add(new SpringProducers(context));
    }
  }

  private static SpringFixture register(
      ConfigurableApplicationContext context, SamsaKafka annotation) {
    DefaultSingletonBeanRegistry beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
    SpringFixture fixture = new SpringFixture(annotation, context.getEnvironment());
    beans.registerSingleton(KAFKA_BEAN, fixture.kafka());
    beans.registerSingleton(FIXTURE_BEAN, fixture);
    // Spring destroys beans in reverse order, so the cluster outlives the application's clients.
    beans.registerDisposableBean(FIXTURE_BEAN, () -> {
      FixtureSource.shared().retire(fixture.kafka());
      fixture.close();
    });
    return fixture;
  }

  @Override
  synchronized void beforeTest(Classes classes) {
    super.beforeTest(classes);
    listeners.forEach(SpringListeners::awaitJoining);
  }

  @Override
  void finishSetUp() {
    listeners.forEach(SpringListeners::awaitStartup);
    // A flush would create the producer of an application that has sent nothing.
    if (keepsRecords() || EarlierClients.isAnyProducerOpen()) {
      producers.forEach(SpringProducers::flush);
    }
  }
}
