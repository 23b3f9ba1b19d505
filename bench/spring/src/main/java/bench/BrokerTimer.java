package bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;

/**
 * Measures how long the broker takes to start. Both brokers start in a context customizer, which
 * runs after this initializer and before the ApplicationPreparedEvent.
 */
class BrokerTimer implements ApplicationContextInitializer<ConfigurableApplicationContext>, Ordered {
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    long start = System.nanoTime();
    context.addApplicationListener(event -> {
      if (event instanceof ApplicationPreparedEvent) {
        connect(context.getEnvironment().getRequiredProperty("spring.kafka.bootstrap-servers"));
        System.out.println("ready-ms " + (System.nanoTime() - start) / 1_000_000);
      }
    });
  }

  /** Fails if the broker has not started by now, because the measurement would then be wrong. */
  private static void connect(String address) {
    String[] parts = address.split(":");
    try {
      new Socket(parts[0], Integer.parseInt(parts[1])).close();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
