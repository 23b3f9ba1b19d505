package dev.samsa.kafka;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** The broker's clock. Advancing it does not affect the clocks of clients. */
public final class BrokerClock {
  private final ControlPort control;

  BrokerClock(ControlPort control) {
    this.control = control;
  }

  /** Returns the broker's current time. */
  public Instant now() {
    return Instant.ofEpochMilli(control.get("/status").longValue("now"));
  }

  /**
   * Moves the clock forward. Returns when the broker has applied retention, compaction, offset
   * expiration and transaction timeouts for the new time. Consumers stay in their groups.
   */
  public void advance(Duration duration) {
    control.post("/clock", Map.of("advance", duration.toMillis()));
  }

  /**
   * Like {@link #advance}, but also removes the group members whose session timeout has passed,
   * and expires the record locks of share groups.
   */
  public void advanceAndExpireSessions(Duration duration) {
    control.post("/clock", Map.of("advance", duration.toMillis(), "sessions", true));
  }
}
