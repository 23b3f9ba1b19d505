package dev.samsa.kafka;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.ConcurrentModificationException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.MessageListenerContainer;

/**
 * Waits for the listener containers of a Spring context, so that they miss no record of a test.
 * This class is loaded only if Spring for Apache Kafka is on the class path.
 *
 * <p>After 20 seconds without an assignment, or 20 more without reading, it logs a warning and lets
 * the test run.
 */
final class SpringListeners {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  private final ConfigurableApplicationContext context;
  private final TestKafka kafka;
  /** The groups for which a wait timed out. Later tests do not wait for them again. */
  private final Set<String> abandoned = new HashSet<>();
  private boolean hasStarted;

  SpringListeners(ConfigurableApplicationContext context, TestKafka kafka) {
    this.context = context;
    this.kafka = kafka;
  }

  /** Waits for all listeners on the first call, and later for those that have just started. */
  void awaitStartup() {
    if (hasStarted) {
      awaitJoining();
    } else {
      hasStarted = context.isActive();
      await(containers -> true);
    }
  }

  /** Waits for listeners that a test has just started. A reset covers those that have joined. */
  void awaitJoining() {
    await(containers -> !unassigned(containers).isEmpty());
  }

  private void await(Predicate<List<MessageListenerContainer>> needsWait) {
    long deadline = System.nanoTime() + TestKafka.DEFAULT_TIMEOUT.toNanos();
    runningGroups().forEach((group, containers) -> {
      if (abandoned.contains(group) || !needsWait.test(containers)) {
        return;
      }
      try {
        awaitAssignment(containers, deadline);
        kafka.waitForGroup(group);
      } catch (WaitTimeoutException timedOut) {
        // The test may not need this listener, so it still runs.
        abandoned.add(group);
        System.getLogger(SamsaKafka.class.getName()).log(
            System.Logger.Level.WARNING,
            "The listeners of the group " + group + " are not reading, so they may miss the "
                + "records of a test. " + timedOut.getMessage());
      }
    });
  }

  /** The broker cannot tell whether all of a group's containers have joined, so this asks them. */
  private static void awaitAssignment(List<MessageListenerContainer> containers, long deadline) {
    for (Set<String> topics = unassigned(containers);
        !topics.isEmpty();
        topics = unassigned(containers)) {
      if (Thread.currentThread().isInterrupted()) {
        throw new SamsaException("The wait for the application's listeners was interrupted.");
      }
      if (System.nanoTime() - deadline > 0) {
        throw new WaitTimeoutException(
            "They were assigned no partition of " + String.join(", ", topics) + " within "
                + TestKafka.DEFAULT_TIMEOUT.toMillis() + " ms. If a topic does not exist, declare "
                + "it in @SamsaKafka(topics).");
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  /** Returns the subscribed topics of which no container has a partition. */
  private static Set<String> unassigned(List<MessageListenerContainer> containers) {
    Set<String> subscribed = new LinkedHashSet<>();
    Set<String> assigned = new HashSet<>();
    for (MessageListenerContainer container : containers) {
      // The containers of share groups have another superclass, and report no assignment.
      if (container instanceof AbstractMessageListenerContainer && container.isRunning()) {
        subscribed.addAll(List.of(container.getContainerProperties().getTopics()));
        assigned.addAll(assignedTopics(container));
      }
    }
    subscribed.removeAll(assigned);
    return subscribed;
  }

  private static Collection<String> assignedTopics(MessageListenerContainer container) {
    try {
      var partitions = container.getAssignedPartitions();
      return partitions == null ? List.of() : partitions.stream().map(one -> one.topic()).toList();
    } catch (ConcurrentModificationException rebalancing) {
      // The container's thread changes the collection during a rebalance.
      return List.of();
    }
  }

  /**
   * Returns the running containers that subscribe to a list of topics, by group. A pattern may
   * match no topic, and a container with fixed partitions joins no group.
   */
  private Map<String, List<MessageListenerContainer>> runningGroups() {
    Map<String, List<MessageListenerContainer>> groups = new LinkedHashMap<>();
    if (!context.isActive()) {
      return groups;
    }
    Set<MessageListenerContainer> containers =
        new LinkedHashSet<>(beansOf(MessageListenerContainer.class));
    for (KafkaListenerEndpointRegistry registry : beansOf(KafkaListenerEndpointRegistry.class)) {
      containers.addAll(registry.getListenerContainers());
    }
    for (MessageListenerContainer container : containers) {
      if (container.isRunning()
          && !container.isPauseRequested()
          && container.getContainerProperties().getTopics() != null
          && container.getGroupId() != null) {
        groups.computeIfAbsent(container.getGroupId(), group -> new ArrayList<>()).add(container);
      }
    }
    return groups;
  }

  private <T> Collection<T> beansOf(Class<T> type) {
    return context.getBeansOfType(type, false, false).values();
  }
}
