// Counts product views per user with Kafka Streams, like views_per_user in views.sql. It uses one thread, as a Weir job does.
//
//   java -cp KAFKA_STREAMS Views.java BOOTSTRAP TOPIC STATE_DIR GUARANTEE
//
// Prints the number of records read, ten times per second.
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;

public class Views {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final AtomicLong READ = new AtomicLong();

  private static JsonNode parse(byte[] value) {
    READ.incrementAndGet();
    try {
      return JSON.readTree(value);
    } catch (java.io.IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  public static void main(String[] words) throws Exception {
    Properties options = new Properties();
    options.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, words[0]);
    options.put(StreamsConfig.STATE_DIR_CONFIG, words[2]);
    options.put(StreamsConfig.APPLICATION_ID_CONFIG, "views-" + ProcessHandle.current().pid());
    options.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, words[3]);
    options.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");

    // The records are keyed by user, so no repartition topic is needed.
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(words[1], Consumed.with(Serdes.String(), Serdes.ByteArray()))
        .mapValues(Views::parse)
        .filter((user, event) -> event.path("event").asText().equals("view"))
        .mapValues(event -> "")
        .groupByKey(Grouped.with(Serdes.String(), Serdes.String()))
        .count(Materialized.as("views-per-user"));

    KafkaStreams streams = new KafkaStreams(builder.build(), options);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
    while (true) {
      Thread.sleep(100);
      System.out.println(READ.get());
    }
  }
}
