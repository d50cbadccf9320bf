// An exactly-once Kafka Streams application that counts the values of the topic "words" into "counts", through a repartition
// topic and a changelog. Arguments: client.properties, state directory.

import java.io.FileReader;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

public class Counts {
  public static void main(String[] arguments) throws Exception {
    Properties options = new Properties();
    try (FileReader file = new FileReader(arguments[0])) {
      options.load(file);
    }
    options.put("state.dir", arguments[1]);
    options.put("application.id", "counter");
    options.put("processing.guarantee", "exactly_once_v2");
    options.put("default.key.serde", Serdes.StringSerde.class);
    options.put("default.value.serde", Serdes.StringSerde.class);
    // Each input record yields one output record, so a repeated or lost one is visible.
    options.put("statestore.cache.max.bytes", 0);
    options.put("repartition.purge.interval.ms", 1000);
    options.put("consumer.session.timeout.ms", 10000);

    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("words").groupBy((key, word) -> word).count().toStream()
        .mapValues(count -> count.toString()).to("counts");
    KafkaStreams streams = new KafkaStreams(builder.build(), options);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
