package dev.samsa.kafka;

import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * A fixture that {@link SamsaKafka} started, for a test class or for a Spring context.
 *
 * <p>If a class reuses a Spring context, the broker is reset before its {@code @BeforeAll} methods.
 * The inherited methods of a context's first class count as the application's startup. {@code
 * saveState()} in such a method includes the records of JUnit extensions that run after {@link
 * SamsaKafka}. With keepStartupRecords or an earlier saved state, or if an extension creates a
 * topic, the reset deletes those records first, so the method must send them itself. Partitions
 * that an extension adds last as long as the context.
 */
class ManagedFixture implements AutoCloseable {
  private static final String RUNNER = "junit";
  private static final String STARTUP = "";
  private static final String KEPT_TOPIC = "\nIf a @BeforeAll method has caused this topic to be "
      + "created, it lasts as long as the Spring context or test class. Call createTopic there.";

  private final TestKafka kafka;
  private final boolean resets;
  private final boolean keepsRecords;
  private final boolean assumesFinished;
  private final EarlierClients earlierClients = new EarlierClients();
  /** Inherited @BeforeAll methods whose records all classes share. They may send them only once. */
  private final Set<Method> sharedSetUp = new HashSet<>();
  /** The class whose set-up is not recorded yet, STARTUP, or null. */
  private String settingUp = STARTUP;
  /** The topics before the extensions of that class ran, or null once its @BeforeAll starts. */
  private List<String> topicsBeforeExtensions;
  /** The last class that had a set-up of its own, or null. */
  private volatile Class<?> lastSetUp;
  private volatile String removedRecordsAdvice = "";
  private volatile BooleanSupplier hasPassed = () -> false;

  /** The function resolves the placeholders in the annotation's attributes. */
  ManagedFixture(SamsaKafka annotation, UnaryOperator<String> resolve) {
    kafka = AnnotationOptions.builderOf(annotation, resolve).start();
    assumesFinished = annotation.assumeFinished();
    keepsRecords = annotation.reset() && annotation.keepStartupRecords();
    resets = annotation.reset();
  }

  final TestKafka kafka() {
    return kafka;
  }

  final boolean resets() {
    return resets;
  }

  /** Returns lines for a failure report about the effects of earlier test classes, or "". */
  final String advice(Throwable failure) {
    FixtureSource source = FixtureSource.shared();
    String clients = source.isFirst(kafka) ? earlierClients.advice(kafka)
        : source.isFirstRetired() ? earlierClients.addressAdvice(kafka) : "";
    boolean mayBeKept = lastSetUp != null && failure.toString().contains("' already exists");
    return clients + removedRecordsAdvice + (mayBeKept ? KEPT_TOPIC : "");
  }

  /** If set-up is kept already, the records of a class's extensions would be added to it again. */
  final boolean mayKeepExtensionRecords() {
    return !keepsRecords && !kafka.hasSavedState();
  }

  /** Starts a class's set-up early, so that its reset does not delete what extensions produce. */
  final synchronized void beforeExtensions(Class<?> testClass, Method method) {
    boolean followsTest = settingUp == null;
    beforeSetUp(testClass, method);
    if (followsTest && settingUp != null) {
      topicsBeforeExtensions = topicNames();
    }
  }

  /** Separates a class's @BeforeAll method from the startup and from the tests of other classes. */
  final synchronized void beforeSetUp(Class<?> testClass, Method method) {
    // The set-up's topics last as long as the context, but an extension's must not.
    if (topicsBeforeExtensions != null && !topicsBeforeExtensions.equals(topicNames())) {
      kafka.reset();
    }
    topicsBeforeExtensions = null;
    if (keepsRecords && STARTUP.equals(settingUp) && method.getDeclaringClass() != testClass) {
      sharedSetUp.add(method);
    }
    if (!keepsSetUp() || sharedSetUp.contains(method) || testClass.getName().equals(settingUp)) {
      return;
    }
    if (settingUp == null) {
      kafka.reset();
    } else if (keepsRecords) {
      recordSetUp();
    }
    settingUp = testClass.getName();
    lastSetUp = testClass;
  }

  /** Makes later resets omit the records of this class's set-up. */
  final synchronized void afterClass(Class<?> testClass) {
    if (topicsBeforeExtensions != null) {
      // An extension has aborted the class before its set-up, so there is nothing to keep.
      settingUp = null;
      topicsBeforeExtensions = null;
    } else if (testClass.getName().equals(settingUp)) {
      recordSetUp();
    }
    if (keepsRecords && testClass == lastSetUp) {
      removedRecordsAdvice = "\nAny records from the @BeforeAll methods of "
          + testClass.getSimpleName() + " were removed after that class. If this test needs them, "
          + "send them in the @BeforeAll of each class.";
    }
    kafka.control().delete("/saved-state?owner=" + ControlPort.encode(testClass.getName()));
  }

  /** Prepares the cluster for the next test. */
  synchronized void beforeTest() {
    if (settingUp != null) {
      recordSetUp();
    }
    if (resets) {
      boolean isFinished = assumesFinished && hasPassed.getAsBoolean();
      kafka.resetCluster(Map.of("runner", RUNNER, "finished", isFinished));
    } else if (!kafka.isClosed()) {
      kafka.control().startTest(RUNNER);
    }
  }

  /** Notes what ran last. The result is read later, because an extension can still fail a test. */
  final void ran(BooleanSupplier isPassedTest) {
    hasPassed = isPassedTest;
  }

  final boolean keepsRecords() {
    return keepsRecords;
  }

  /** Returns whether resets keep any topics or records of a @BeforeAll method. */
  boolean keepsSetUp() {
    return keepsRecords;
  }

  void recordSetUp() {
    if (keepsRecords) {
      String path = "/declared-topics/current?owner=" + ControlPort.encode(settingUp);
      kafka.control().post(path, Map.of("keepRecords", true));
    }
    settingUp = null;
    topicsBeforeExtensions = null;
  }

  private List<String> topicNames() {
    return kafka.control().get("/status?topics=true").strings("topics");
  }

  @Override
  public final void close() {
    kafka.close();
  }
}
