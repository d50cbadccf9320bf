// ShareReader BOOTSTRAP GROUP TOPIC COUNT: accepts COUNT distinct records, and prints their offsets.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class ShareReader {
  public static void main(String[] arguments) {
    Map<String, Object> options = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1]);
    var offsets = new TreeSet<Long>();
    try (var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(arguments[2]));
      while (offsets.size() < Integer.parseInt(arguments[3])) {
        for (var record : consumer.poll(Duration.ofMillis(200))) offsets.add(record.offset());
      }
      consumer.commitSync();
    }
    for (long offset : offsets) System.out.println("offset " + offset);
  }
}
