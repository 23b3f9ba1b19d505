// Reads lines of "READER<tab>WRITER" schemas. For each line, prints whether the reader schema can
// read the writer's records, a tab, and the reader schema as Apache Avro formats it.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

public class AvroVerdicts {
  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] texts = line.split("\t");
      Schema reader = new Schema.Parser().parse(texts[0]);
      Schema writer = new Schema.Parser().parse(texts[1]);
      var result = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult();
      System.out.println(result.getIncompatibilities().isEmpty() + "\t" + reader);
    }
  }
}
