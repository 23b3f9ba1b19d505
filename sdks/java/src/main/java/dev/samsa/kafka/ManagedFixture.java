package dev.samsa.kafka;

/** A fixture that {@link SamsaKafka} started, for a test class or for a Spring context. */
class ManagedFixture implements AutoCloseable {
  private final TestKafka kafka;
  private final boolean resets;

  ManagedFixture(SamsaKafka annotation) {
    kafka = AnnotationOptions.builderOf(annotation).start();
    resets = annotation.reset();
  }

  final TestKafka kafka() {
    return kafka;
  }

  final boolean resets() {
    return resets;
  }

  /** Prepares the cluster for the next test. */
  void beforeTest() {
    if (resets) {
      kafka.reset();
    }
  }

  @Override
  public final void close() {
    kafka.close();
  }
}
