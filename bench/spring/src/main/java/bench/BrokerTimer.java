package bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import org.springframework.boot.context.event.ApplicationContextInitializedEvent;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;

/**
 * Measures how long the broker takes to start. Both brokers start in a context customizer, which
 * runs after this initializer and before the ApplicationContextInitializedEvent.
 */
class BrokerTimer
    implements ApplicationContextInitializer<ConfigurableApplicationContext>,
        ApplicationListener<ApplicationContextInitializedEvent>,
        Ordered {
  /** Static, because Spring creates one instance for each of the two roles. */
  private static long start;

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    start = System.nanoTime();
  }

  @Override
  public void onApplicationEvent(ApplicationContextInitializedEvent event) {
    var environment = event.getApplicationContext().getEnvironment();
    connect(environment.getRequiredProperty("spring.kafka.bootstrap-servers"));
    System.out.println("ready-ms " + (System.nanoTime() - start) / 1_000_000);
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
