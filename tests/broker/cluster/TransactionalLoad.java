// Transactional producers of Kafka's Java client. See transactional_load.py, which starts this program and reads its output.
//
// Arguments: BOOTSTRAP TOPIC PARTITIONS ABORT_EVERY PAUSE_MS TRANSACTIONAL_ID...
// Prints "ID NUMBER OUTCOME [ERROR]" for each transaction, and ends when its standard input is closed.

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringSerializer;

public class TransactionalLoad {
  static volatile boolean stopping = false;
  static String bootstrap;
  static String topic;
  static int partitions;
  static int abortEvery;
  static int pauseMs;

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[0];
    topic = arguments[1];
    partitions = Integer.parseInt(arguments[2]);
    abortEvery = Integer.parseInt(arguments[3]);
    pauseMs = Integer.parseInt(arguments[4]);
    List<Thread> threads = new ArrayList<>();
    for (String id : List.of(arguments).subList(5, arguments.length)) {
      threads.add(new Thread(() -> run(id)));
    }
    threads.forEach(Thread::start);
    System.in.readAllBytes();
    stopping = true;
    for (Thread thread : threads) thread.join();
  }

  static void run(String id) {
    Map<String, Object> options = Map.of("bootstrap.servers", bootstrap, "transactional.id", id, "linger.ms", 0);
    KafkaProducer<String, String> producer = null;
    for (int number = 0; !stopping || producer == null; number++) {
      String outcome;
      try {
        if (producer == null) {
          producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer());
          retry(producer::initTransactions);
        }
        outcome = transact(producer, id, number);
        Thread.sleep(pauseMs);
      } catch (RuntimeException | InterruptedException error) {
        outcome = "fatal " + describe(error);
        producer.close(Duration.ZERO);
        producer = null;
      }
      System.out.println(id + " " + number + " " + outcome);
    }
    producer.close();
  }

  // After a fatal error, abortTransaction() throws too.
  static String transact(KafkaProducer<String, String> producer, String id, int number) {
    producer.beginTransaction();
    String outcome = "aborted";
    try {
      for (int partition = 0; partition < partitions; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, id + " " + number));
      }
      if (number % abortEvery != abortEvery - 1) {
        retry(producer::commitTransaction);
        return "committed";
      }
      producer.flush();
    } catch (KafkaException error) {
      outcome = "aborted " + describe(error);
    }
    retry(producer::abortTransaction);
    return outcome;
  }

  // A call that timed out may still complete, and must be repeated.
  static void retry(Runnable call) {
    for (int attempt = 1; ; attempt++) {
      try {
        call.run();
        return;
      } catch (TimeoutException error) {
        if (attempt == 3) throw error;
      }
    }
  }

  static String describe(Throwable error) {
    return error.getCause() == null ? error.toString().replace('\n', ' ') : describe(error.getCause());
  }
}
