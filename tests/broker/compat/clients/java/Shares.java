// Kafka's share consumer against one broker: Shares BOOTSTRAP GROUP TOPIC COUNT WORD...; prints one JSON document.
//   explicit  COUNT records with numbers as values: a third each are accepted, released once and then accepted, or rejected
//   implicit  COUNT records, acknowledged by the next poll
//   two       COUNT records by two members at once
//   follow    accepts until it is killed: a line "got PARTITION VALUE" for each record, "done PARTITION VALUE" when its acknowledgement is persisted
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Shares {
  static String bootstrap, group, topic;

  static KafkaShareConsumer<String, String> member(String mode) {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", bootstrap);
    properties.put("group.id", group);
    properties.put("share.acknowledgement.mode", mode);
    KafkaShareConsumer<String, String> made = new KafkaShareConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    made.subscribe(List.of(topic));
    return made;
  }

  static String explicit(int count) {
    TreeSet<Integer> accepted = new TreeSet<>();
    TreeSet<Integer> rejected = new TreeSet<>();
    TreeMap<Integer, Integer> released = new TreeMap<>();
    int failures = 0;
    try (KafkaShareConsumer<String, String> one = member("explicit")) {
      while (accepted.size() + rejected.size() < count) {
        for (ConsumerRecord<String, String> record : one.poll(Duration.ofMillis(500))) {
          int number = Integer.parseInt(record.value());
          int deliveries = record.deliveryCount().orElse((short) -1);
          if (number % 3 == 1 && deliveries == 1) {
            one.acknowledge(record, AcknowledgeType.RELEASE);
          } else if (number % 3 == 2) {
            one.acknowledge(record, AcknowledgeType.REJECT);
            rejected.add(number);
          } else {
            one.acknowledge(record, AcknowledgeType.ACCEPT);
            accepted.add(number);
            if (deliveries != 1) released.put(number, deliveries);
          }
        }
        for (var result : one.commitSync().values()) failures += result.isPresent() ? 1 : 0;
      }
    }
    return "{\"accepted\": " + accepted + ", \"rejected\": " + rejected + ", \"again\": " + released.values() + ", \"failures\": " + failures + "}";
  }

  static String implicit(int count) {
    TreeSet<Integer> seen = new TreeSet<>();
    try (KafkaShareConsumer<String, String> one = member("implicit")) {
      while (seen.size() < count) one.poll(Duration.ofMillis(500)).forEach(record -> seen.add(Integer.parseInt(record.value())));
      one.commitSync();
    }
    return "{\"seen\": " + seen + "}";
  }

  // Each record is delivered to one of them.
  static String two(int count) throws InterruptedException {
    List<Integer> seen = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < 2; ++i) {
      Thread thread = new Thread(() -> {
        try (KafkaShareConsumer<String, String> one = member("implicit")) {
          for (;;) {
            synchronized (seen) {
              if (seen.size() >= count) return;
            }
            var records = one.poll(Duration.ofMillis(200));
            synchronized (seen) {
              records.forEach(record -> seen.add(Integer.parseInt(record.value())));
            }
          }
        }
      });
      thread.start();
      threads.add(thread);
    }
    for (Thread thread : threads) thread.join();
    return "{\"count\": " + seen.size() + ", \"different\": " + new TreeSet<>(seen).size() + "}";
  }

  static void follow() {
    try (KafkaShareConsumer<String, String> one = member("explicit")) {
      for (;;) {
        List<ConsumerRecord<String, String>> taken = new ArrayList<>();
        for (ConsumerRecord<String, String> record : one.poll(Duration.ofMillis(500))) {
          System.out.println("got " + record.partition() + " " + record.value());
          one.acknowledge(record);
          taken.add(record);
        }
        var answers = new TreeMap<Integer, Boolean>();
        one.commitSync().forEach((partition, failure) -> answers.put(partition.partition(), failure.isEmpty()));
        for (var record : taken) {
          if (answers.getOrDefault(record.partition(), false)) System.out.println("done " + record.partition() + " " + record.value());
        }
      }
    }
  }

  public static void main(String[] words) throws Exception {
    bootstrap = words[0];
    group = words[1];
    topic = words[2];
    int count = Integer.parseInt(words[3]);
    if (words[4].equals("follow")) follow();
    String answer = Map.of("explicit", 0, "implicit", 1, "two", 2).get(words[4]) == 0 ? explicit(count)
        : words[4].equals("implicit") ? implicit(count) : two(count);
    System.out.println(answer);
  }
}
