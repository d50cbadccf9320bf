// Failures BOOTSTRAP: makes records fail in each possible way, with one share group per way.
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Failures {
  static String bootstrap;

  // Receives `count` records and returns the open consumer. With a null type, it does not acknowledge them.
  static KafkaShareConsumer<String, String> receive(String group, String topic, int count, AcknowledgeType type) {
    Map<String, Object> options = new HashMap<>();
    options.put("bootstrap.servers", bootstrap);
    options.put("group.id", group);
    options.put("share.acknowledgement.mode", "explicit");
    var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (count > 0) {
      for (var record : consumer.poll(Duration.ofMillis(200))) {
        count--;
        if (type != null) consumer.acknowledge(record, "good".equals(record.value()) ? AcknowledgeType.ACCEPT : type);
      }
    }
    if (type != null) consumer.commitSync();
    return consumer;
  }

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[0];
    receive("copy", "t", 8, AcknowledgeType.REJECT).close();
    receive("headers", "t", 8, AcknowledgeType.REJECT).close();
    receive("release", "one", 2, AcknowledgeType.RELEASE).close();
    receive("close", "one", 1, null).close();
    receive("close", "one", 1, null).close();
    // These sessions stay open until the process is killed, so only the lock timeout can release the record.
    receive("timeout", "one", 1, null);
    receive("timeout", "one", 1, null);
    Thread.sleep(Long.MAX_VALUE);
  }
}
