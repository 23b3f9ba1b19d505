package dev.samsa.kafka;

import java.util.List;
import java.util.Map;

/** A request that a client sent, as the broker decoded it. */
public final class SeenRequest {
  private final JsonObject fields;

  SeenRequest(JsonObject fields) {
    this.fields = fields;
  }

  /** Returns the name of the Kafka API, such as Produce. */
  public String api() {
    return fields.string("api");
  }

  /** Returns the version of the API that the client used. */
  public int version() {
    return fields.intValue("version");
  }

  /** Returns the sender's client.id, or null if it has none. */
  public String clientId() {
    return fields.string("clientId");
  }

  /** Returns the topics that the request names. */
  public List<String> topics() {
    return fields.strings("topics");
  }

  /** Returns the request's fields, under their names in Kafka's protocol. Bytes are in base64. */
  public Map<String, Object> body() {
    return fields.object("body").asMap();
  }

  /** Returns the record batches of a Produce request. Other requests have none. */
  public List<Batch> batches() {
    return fields.objects("batches").stream().map(Batch::new).toList();
  }

  /** Returns the first error in the response, or null if there is no error or no response yet. */
  public String error() {
    return fields.string("error");
  }

  @Override
  public String toString() {
    return JsonWriter.write(fields.asMap());
  }

  /** A summary of one record batch in a Produce request. */
  public static final class Batch {
    private final JsonObject fields;

    private Batch(JsonObject fields) {
      this.fields = fields;
    }

    /** Returns the name of the batch's topic. */
    public String topic() {
      return fields.string("topic");
    }

    /** Returns the batch's partition. */
    public int partition() {
      return fields.intValue("partition");
    }

    /** Returns the number of records. */
    public int records() {
      return fields.intValue("records");
    }

    /** Returns the size of the batch in bytes. */
    public int bytes() {
      return fields.intValue("bytes");
    }

    /** Returns the compression type: none, gzip, snappy, lz4 or zstd. */
    public String compression() {
      return fields.string("compression");
    }

    /** Returns the producer ID, or -1 if the producer is not idempotent. */
    public long producerId() {
      return fields.longValue("producerId");
    }

    /** Returns the sequence number of the first record. */
    public int baseSequence() {
      return fields.intValue("baseSequence");
    }

    /** Returns whether the batch is part of a transaction. */
    public boolean isTransactional() {
      return fields.isTrue("isTransactional");
    }

    @Override
    public String toString() {
      return JsonWriter.write(fields.asMap());
    }
  }
}
