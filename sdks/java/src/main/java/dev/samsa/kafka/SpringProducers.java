package dev.samsa.kafka;

import org.apache.kafka.common.KafkaException;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.RoutingKafkaTemplate;

/** The producers of a Spring context. This class needs Spring for Apache Kafka. */
final class SpringProducers {
  private final ConfigurableApplicationContext context;

  SpringProducers(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /** Waits for the records that the application has sent without waiting for them itself. */
  void flush() {
    if (!context.isActive()) {
      return;
    }
    for (KafkaTemplate<?, ?> template :
        context.getBeansOfType(KafkaTemplate.class, false, false).values()) {
      // A commit flushes a transactional template, and a routing template cannot flush.
      if (!template.isTransactional() && !(template instanceof RoutingKafkaTemplate)) {
        flush(template);
      }
    }
  }

  private static void flush(KafkaTemplate<?, ?> template) {
    try {
      template.flush();
    } catch (KafkaException cannotCreateProducer) {
      // Such a template has sent nothing, and the tests may never use it.
      System.getLogger(SamsaKafka.class.getName())
          .log(System.Logger.Level.DEBUG, cannotCreateProducer);
    }
  }
}
