package dev.samsa.kafka;

import dev.samsa.kafka.probe.SourceLine;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.BeforeTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestInstancePostProcessor;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.opentest4j.TestAbortedException;

/** The JUnit extension behind {@link SamsaKafka}. It uses only API that JUnit 5 and 6 share. */
final class SamsaExtension
    implements BeforeAllCallback,
        TestInstancePostProcessor,
        BeforeEachCallback,
        InvocationInterceptor,
        BeforeTestExecutionCallback,
        ParameterResolver,
        AfterTestExecutionCallback,
        AfterEachCallback,
        AfterAllCallback {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(SamsaExtension.class);
  /** A name instead of a class literal, because Spring is optional. */
  private static final String SPRING_EXTENSION =
      "org.springframework.test.context.junit.jupiter.SpringExtension";
  private static final String PARALLEL = "junit.jupiter.execution.parallel.enabled";

  private static final int MAX_FAILURE_LENGTH = 4000;

  /** The keys in a test's store. */
  private enum Key {
    PREPARED,
    LOCKED,
    REPORTED
  }

  /** Follows Spring, whose version 7 builds an enclosing instance from the nested context. */
  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    try {
      return SpringJUnit.resolver().getTestInstantiationExtensionContextScope(root);
    } catch (LinkageError withoutSpring) {
      return ParameterResolver.super.getTestInstantiationExtensionContextScope(root);
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    FixtureFields.inject(context.getRequiredTestClass(), null, () -> fixtureOf(context).kafka());
    // Loading a Spring context here would be too early if the set-up prepares its environment.
    ManagedFixture fixture = startedFixtureOf(context);
    if (fixture == null || isParallel(context)) {
      return;
    }
    // Later extensions belong to the set-up too. With kept records, that costs a redelivery.
    if (!fixture.keepsRecords() || hasBeforeAllMethod(context.getRequiredTestClass())) {
      startSetUp(context, fixture);
    }
  }

  /** Injects again, because @DirtiesContext can replace the fixture after beforeAll. */
  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    FixtureFields.inject(
        context.getRequiredTestClass(),
        context.getTestInstance().orElse(null),
        () -> fixtureOf(context).kafka());
    ManagedFixture fixture = startedFixtureOf(context);
    if (fixture == null) {
      invocation.proceed();
    } else if (isParallel(context)) {
      setUpInTurn(invocation, context, fixture);
    } else {
      startSetUp(context, fixture);
      invocation.proceed();
    }
  }

  /** Parallel classes on one broker take turns, with their set-ups as with their tests. */
  private static void setUpInTurn(
      Invocation<Void> invocation, ExtensionContext context, ManagedFixture fixture)
      throws Throwable {
    fixture.kafka().testLock().lock();
    try {
      startSetUp(context, fixture);
      invocation.proceed();
      fixture.afterSetUp(classesOf(context, fixture));
    } finally {
      fixture.kafka().testLock().unlock();
    }
  }

  private static void startSetUp(ExtensionContext context, ManagedFixture fixture) {
    fixture.beforeSetUp(classesOf(context, fixture));
  }

  @Override
  public void postProcessTestInstance(Object instance, ExtensionContext context) {
    FixtureFields.inject(instance.getClass(), instance, () -> fixtureOf(context).kafka());
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    ManagedFixture fixture = fixtureOf(context);
    if (fixture.resets()) {
      fixture.kafka().testLock().lock();
      context.getStore(NAMESPACE).put(Key.LOCKED, new Use(fixture));
    }
    prepare(context);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    prepare(context);
    invocation.proceed();
  }

  @Override
  public void beforeTestExecution(ExtensionContext context) {
    prepare(context);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    // JUnit rejects a parameter that two extensions support.
    return parameter.getParameter().getType() == TestKafka.class
        && !(usesSpring(context) && SpringJUnit.resolver().supportsParameter(parameter, context));
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getDeclaringExecutable().getDeclaringClass();
    if (!(parameter.getDeclaringExecutable() instanceof Constructor)
        || type == context.getRequiredTestClass()) {
      return fixtureOf(context).kafka();
    }
    ExtensionContext enclosing = classContexts(context)
        .filter(one -> one.getRequiredTestClass() == type).findFirst().orElse(context);
    return usesSpring(enclosing)
        ? SpringJUnit.resolver().resolveParameter(parameter, context)
        : fixtureOf(enclosing).kafka();
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    // Report now, before the test's teardown adds its own requests to the diagnostics.
    reportFailure(context);
    Use use = context.getStore(NAMESPACE).get(Key.PREPARED, Use.class);
    if (use != null && !use.fixture().kafka().isClosed()) {
      use.fixture().kafka().control().startTeardown();
    }
  }

  @Override
  public void afterEach(ExtensionContext context) {
    try {
      reportFailure(context);
      Use use = context.getStore(NAMESPACE).get(Key.PREPARED, Use.class);
      if (use != null && use.fixture().resets() && !use.fixture().kafka().isClosed()) {
        // A factory passes even if its dynamic tests fail.
        use.fixture().ran(() -> context.getExecutionException().isEmpty()
            && !AnnotationSupport.isAnnotated(context.getTestMethod(), TestFactory.class));
        use.fixture().kafka().control().endTest();
      } else if (use != null && !use.fixture().kafka().isClosed()) {
        use.fixture().kafka().control().leaveTest();
      }
    } finally {
      Use locked = context.getStore(NAMESPACE).remove(Key.LOCKED, Use.class);
      if (locked != null) {
        locked.fixture().kafka().testLock().unlock();
      }
    }
  }

  /** After a nested class with its own fixture, gives the enclosing classes theirs back. */
  @Override
  public void afterAll(ExtensionContext context) {
    ManagedFixture fixture = startedFixtureOf(context);
    if (fixture != null && !fixture.kafka().isClosed()) {
      fixture.afterClass(context.getUniqueId());
    }
    ExtensionContext parent = context.getParent().orElseThrow();
    if (annotationOf(context).isEmpty() || ownerOf(parent).isEmpty()) {
      return;
    }
    classContexts(parent).forEach(outer -> FixtureFields.inject(
        outer.getRequiredTestClass(),
        outer.getTestInstance().orElse(null),
        () -> fixtureOf(parent).kafka()));
  }

  /**
   * Prepares the test's fixture, unless that is already done. It is called at several points,
   * because @DirtiesContext can replace the fixture after this extension's beforeEach.
   */
  private static void prepare(ExtensionContext context) {
    ManagedFixture fixture = fixtureOf(context);
    ExtensionContext.Store store = context.getStore(NAMESPACE);
    Use use = new Use(fixture);
    if (use.equals(store.get(Key.PREPARED))) {
      return;
    }
    store.put(Key.PREPARED, use);
    for (Object instance : context.getRequiredTestInstances().getAllInstances()) {
      FixtureFields.inject(instance.getClass(), instance, fixture::kafka);
    }
    fixture.beforeTest(classesOf(context, fixture));
  }

  /** Attaches the broker's diagnostics to the test's failure, so that every report shows them. */
  private static void reportFailure(ExtensionContext context) {
    ExtensionContext.Store store = context.getStore(NAMESPACE);
    Throwable failure = context.getExecutionException().orElse(null);
    Use use = store.get(Key.PREPARED, Use.class);
    if (failure == null || use == null || store.get(Key.REPORTED) != null) {
      return;
    }
    store.put(Key.REPORTED, true);
    TestKafka kafka = use.fixture().kafka();
    if (failure instanceof TestAbortedException || kafka.isClosed()) {
      return;
    }
    try {
      String advice = use.fixture().advice();
      // The message of a timeout already includes the diagnostics.
      if (!(failure instanceof WaitTimeoutException)) {
        failure.addSuppressed(new BrokerDiagnostics(kafka.diagnostics() + advice));
      } else if (!advice.isEmpty()) {
        failure.addSuppressed(new BrokerDiagnostics(advice.strip()));
      }
      if (kafka.isTraced()) {
        String text = failure.toString();
        Map<String, Object> page = new HashMap<>(Map.of(
            "title", titleOf(context),
            "failure", text.substring(0, Math.min(text.length(), MAX_FAILURE_LENGTH))));
        SourceLine.of(failure, context.getRequiredTestClass().getName()).ifPresent(at -> page.put(
            "failedAt", Map.of("file", at.file().getPath(), "line", at.line(), "code", at.code())));
        failure.addSuppressed(new BrokerDiagnostics("Samsa trace: " + kafka.saveTrace(page)));
      }
    } catch (SamsaException unreachable) {
      failure.addSuppressed(unreachable);
    }
  }

  /** Returns the class, the method and, for a repeated or parameterized test, its invocation. */
  private static String titleOf(ExtensionContext context) {
    String name = context.getRequiredTestClass().getName();
    String parent = context.getParent()
        .filter(one -> one.getTestMethod().isPresent())
        .map(one -> one.getDisplayName() + " > ")
        .orElse("");
    return name + " > " + parent + context.getDisplayName();
  }

  /** A fixture that is not Spring's has the same scope as the class that has the annotation. */
  private static ManagedFixture.Classes classesOf(
      ExtensionContext context, ManagedFixture fixture) {
    ExtensionContext owner = fixture.getClass() == ManagedFixture.class
        ? ownerOf(context).orElseThrow() : null;
    List<String> ids = new ArrayList<>(classContexts(context)
        .takeWhile(one -> one != owner).map(ExtensionContext::getUniqueId).toList());
    Collections.reverse(ids);
    return new ManagedFixture.Classes(ids, isParallel(context));
  }

  private static boolean isParallel(ExtensionContext context) {
    return Boolean.parseBoolean(context.getConfigurationParameter(PARALLEL).orElse(""));
  }

  private static boolean hasBeforeAllMethod(Class<?> testClass) {
    return !AnnotationSupport
        .findAnnotatedMethods(testClass, BeforeAll.class, HierarchyTraversalMode.TOP_DOWN)
        .isEmpty();
  }

  private static ManagedFixture startedFixtureOf(ExtensionContext context) {
    if (usesSpring(context)) {
      return SpringJUnit.hasContext(context) ? fixtureOf(context) : null;
    }
    String key = ownerOf(context).orElseThrow().getUniqueId();
    return context.getStore(NAMESPACE).get(key) == null ? null : fixtureOf(context);
  }

  private static ManagedFixture fixtureOf(ExtensionContext context) {
    ManagedFixture ofSpring = usesSpring(context) ? SpringJUnit.fixtureOf(context) : null;
    if (ofSpring != null) {
      return ofSpring;
    }
    ExtensionContext owner = ownerOf(context).orElseThrow();
    ExtensionContext.Store store = owner.getStore(NAMESPACE);
    // A store also returns the values of its ancestors, so the key names the owner.
    String key = owner.getUniqueId();
    synchronized (owner) {
      if (store.get(key) == null) {
        SamsaKafka annotation = annotationOf(owner).orElseThrow();
        store.put(key, new Owned(new ManagedFixture(annotation, UnaryOperator.identity())));
      }
      return store.get(key, Owned.class).fixture();
    }
  }

  /** Returns the context of the innermost class that has the annotation. */
  private static Optional<ExtensionContext> ownerOf(ExtensionContext context) {
    return classContexts(context).filter(one -> annotationOf(one).isPresent()).findFirst();
  }

  private static Optional<SamsaKafka> annotationOf(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getRequiredTestClass(), SamsaKafka.class);
  }

  private static boolean usesSpring(ExtensionContext context) {
    return classContexts(context)
        .flatMap(one -> extensionsOf(one.getRequiredTestClass()))
        .anyMatch(type -> type.getName().equals(SPRING_EXTENSION));
  }

  /** Returns the extensions that a class registers with @ExtendWith or may register in a field. */
  private static Stream<Class<?>> extensionsOf(Class<?> testClass) {
    return Stream.concat(
        AnnotationSupport.findRepeatableAnnotations(testClass, ExtendWith.class).stream()
            .flatMap(annotation -> Arrays.stream(annotation.value())),
        Stream.<Class<?>>iterate(testClass, type -> type != null, Class::getSuperclass)
            .flatMap(type -> Arrays.stream(type.getDeclaredFields()))
            .map(field -> field.getType()));
  }

  /**
   * Returns the contexts of the test class and its enclosing classes, innermost first. It omits the
   * invocations of a @ParameterizedClass, which have the same class as their parent.
   */
  private static Stream<ExtensionContext> classContexts(ExtensionContext context) {
    return Stream.iterate(context, one -> one != null, one -> one.getParent().orElse(null))
        .filter(one -> one.getTestClass().isPresent() && one.getTestMethod().isEmpty())
        .filter(one ->
            !one.getTestClass().equals(one.getParent().flatMap(ExtensionContext::getTestClass)));
  }

  /** A test's reference to a fixture. JUnit would close a fixture that was stored directly. */
  private record Use(ManagedFixture fixture) {}

  /** Closes a fixture after its class. JUnit closes an AutoCloseable only since version 5.13. */
  @SuppressWarnings("deprecation")
  private record Owned(ManagedFixture fixture)
      implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() {
      fixture.close();
    }
  }
}
