import dev.samsa.kafka.FaultRule;
import dev.samsa.kafka.HazardRule;
import dev.samsa.kafka.KafkaRecord;
import dev.samsa.kafka.NewRecord;
import dev.samsa.kafka.TestKafka;
import dev.samsa.kafka.WaitTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Makes the calls of TestKafka that fixtures.ts sends as lines. */
public final class JavaDriver {
  private static final Duration WAIT = Duration.ofSeconds(120);

  private TestKafka kafka;
  private List<NewRecord> records;
  private String[] words;

  public static void main(String[] arguments) {
    JavaDriver driver = new JavaDriver();
    Scanner input = new Scanner(System.in);
    while (input.hasNextLine()) {
      driver.words = input.nextLine().split(" ");
      try {
        System.out.println("ok " + driver.query());
      } catch (RuntimeException error) {
        System.out.println("error " + error.toString().replace('\n', ' '));
      }
    }
  }

  private Object query() {
    return switch (words[0]) {
      case "servers" -> kafka.bootstrapServers();
      case "registry" -> kafka.schemaRegistryUrl();
      case "settings" -> kafka.clientProperties().size();
      case "records" -> kafka.records(words[1]).size();
      case "json" -> countOf(KafkaRecord::json);
      case "decoded" -> countOf(KafkaRecord::decoded);
      case "waitForFirst" -> kafka.waitFor(words[1], WAIT).offset();
      case "waitForKey" ->
          kafka.waitFor(words[1], record -> record.key().startsWith(words[2]), WAIT).offset();
      case "waitForCount" -> kafka.waitForRecords(words[1], number(2), WAIT).size() - 1;
      case "timeOut" -> timeOut();
      case "lag" -> kafka.lag(words[1], WAIT);
      case "requests" -> kafka.requests("Produce").size();
      case "findings" -> kafka.findings().size();
      case "diagnostics" -> kafka.diagnostics().length();
      case "saveTrace" -> kafka.saveTrace("Trace").toString().length();
      case "faults" -> faults();
      case "hazards" -> hazards();
      default -> {
        act();
        yield "";
      }
    };
  }

  private void act() {
    switch (words[0]) {
      case "start" -> start();
      case "stop" -> kafka.close();
      case "texts" -> records = upTo(1).mapToObj(this::text).toList();
      case "rows" -> records = upTo(1).mapToObj(this::row).toList();
      case "produce" -> kafka.produce(words[1], records);
      case "produceEach" -> records.forEach(record -> kafka.produce(words[1], record));
      case "produceToEach" -> upTo(1).forEach(i -> kafka.produce("topic-" + i, records));
      case "createTopics" -> upTo(1).forEach(i -> kafka.createTopic("new-" + i, number(2)));
      case "declareCurrent" -> kafka.declareCurrentRecords();
      case "saveState" -> kafka.saveState();
      case "reset" -> kafka.reset();
      case "waitForGroup" -> kafka.waitForGroup(words[1], WAIT);
      case "waitForNoLag" -> kafka.waitForNoLag(words[1], WAIT);
      case "waitForAllGroups" -> kafka.waitForNoLag(WAIT);
      case "advance" -> kafka.clock().advance(Duration.ofMillis(number(1)));
      case "stopBroker" -> kafka.stopBroker(number(1));
      case "restartBroker" -> kafka.restartBroker(number(1));
      case "moveLeader" -> kafka.moveLeader(words[1], 0, number(2));
      default -> throw new IllegalArgumentException("Unknown step " + words[0]);
    }
  }

  private void start() {
    TestKafka.Builder builder = TestKafka.builder().brokers(number(3));
    upTo(1).forEach(i -> builder.topic("topic-" + i, number(2)));
    switch (words[4]) {
      case "registry" -> builder.schemaRegistry(true);
      case "trace" -> builder.trace(Path.of(words[5]));
      case "seed" -> builder.seed(Path.of(words[5]));
      default -> {}
    }
    kafka = builder.start();
  }

  private NewRecord text(int index) {
    String key = index + "-";
    String padding = "k".repeat(Math.max(0, number(2) - key.length()));
    NewRecord record = NewRecord.of(key + padding, "v".repeat(number(3)));
    for (int i = 0; i < number(4); i++) {
      record = record.header("h" + i, "v");
    }
    return record;
  }

  private NewRecord row(int index) {
    Map<String, Object> fields = new LinkedHashMap<>();
    upTo(2).forEach(i -> fields.put("field" + i, index));
    return NewRecord.of(index + "-", fields);
  }

  private int countOf(Function<KafkaRecord, Object> content) {
    return kafka.records(words[1]).stream().map(content).toList().size();
  }

  private int timeOut() {
    try {
      kafka.waitFor(words[1], record -> false, Duration.ofMillis(1));
      return 0;
    } catch (WaitTimeoutException expected) {
      return 1;
    }
  }

  private int faults() {
    upTo(1).forEach(i -> kafka.faults().add(FaultRule.on("Produce").topic("t" + i).hang()));
    int count = kafka.faults().list().size();
    kafka.faults().clear();
    return count;
  }

  private int hazards() {
    kafka.hazards().add(HazardRule.gaps());
    int count = kafka.hazards().list().size();
    kafka.hazards().clear();
    return count;
  }

  private int number(int word) {
    return Integer.parseInt(words[word]);
  }

  private IntStream upTo(int word) {
    return IntStream.range(0, number(word));
  }
}
