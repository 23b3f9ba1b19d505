// Prints the golden keys and values of coordinator records as the formatters of Apache Kafka's
// console consumer render them. Each line has the message name, version, bytes and JSON, separated
// by tabs. The argument is the folder of the golden messages.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

public class RecordJson {
  public static void main(String[] args) throws Exception {
    for (String coordinator : new String[] {"group", "transaction", "share"}) {
      String name = "org.apache.kafka.coordinator." + coordinator + ".generated.CoordinatorRecordType";
      Class<?> types = Class.forName(name);
      for (Object type : types.getEnumConstants()) {
        for (String part : new String[] {"newRecordKey", "newRecordValue"}) {
          print(types.getMethod(part).invoke(type).getClass(), Path.of(args[0]));
        }
      }
    }
  }

  private static void print(Class<?> type, Path folder) throws Exception {
    Class<?> converter = Class.forName(type.getName() + "JsonConverter");
    for (String line : Files.readAllLines(folder.resolve(type.getSimpleName() + ".jsonl"))) {
      JsonNode vector = new ObjectMapper().readTree(line);
      String wanted = type.getSimpleName().endsWith("Key") ? "typical" : "default|typical|nulls";
      if (!vector.get("case").asText().matches(wanted)) continue;
      short version = vector.get("version").shortValue();
      String bytes = vector.get("bytes").asText();
      ApiMessage message = (ApiMessage) type.getConstructor().newInstance();
      message.read(new ByteBufferAccessor(ByteBuffer.wrap(Base64.getDecoder().decode(bytes))), version);
      Object json = converter.getMethod("write", type, short.class).invoke(null, message, version);
      System.out.println(type.getSimpleName() + "\t" + version + "\t" + bytes + "\t" + json);
    }
  }
}
