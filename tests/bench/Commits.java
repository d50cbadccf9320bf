// Runs consecutive transactions with Kafka's producer, each open for the same time:
//
//   tests/support/peers/kafka source tests/bench/Commits.java HOST:PORT TOPIC SECONDS RECORDS_A_SECOND RECORD_BYTES MILLISECONDS
//
// Prints one line after the warm-up and one at the end, so that the caller can sample the broker's CPU time at both points. The
// second line has the number of transactions and the latency of commitTransaction. It then waits for the end of its input.
import java.util.Arrays;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class Commits {
    private static final int WARM_UP_SECONDS = 8;

    private final KafkaProducer<byte[], byte[]> producer;
    private final String topic;
    private final double recordsASecond;
    private final byte[] value;
    private final long openNanos;

    Commits(String[] args) {
        Properties options = new Properties();
        options.put("bootstrap.servers", args[0]);
        options.put("transactional.id", "commits-" + System.nanoTime());
        producer = new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
        topic = args[1];
        recordsASecond = Double.parseDouble(args[3]);
        value = new byte[Integer.parseInt(args[4])];
        openNanos = Long.parseLong(args[5]) * 1_000_000;
        producer.initTransactions();
    }

    long[] run(long seconds) throws InterruptedException {
        long begin = System.nanoTime(), end = begin + seconds * 1_000_000_000;
        long[] commits = new long[(int) (seconds * 1_000_000_000 / openNanos) + 1];
        int count = 0;
        for (long sent = 0; System.nanoTime() < end && count < commits.length;) {
            long until = System.nanoTime() + openNanos;
            producer.beginTransaction();
            do {
                for (long due = (long) ((System.nanoTime() - begin) / 1e9 * recordsASecond) + 1; sent < due; ++sent)
                    producer.send(new ProducerRecord<>(topic, value));
                Thread.sleep(1);
            } while (System.nanoTime() < until);
            producer.flush();
            long before = System.nanoTime();
            producer.commitTransaction();
            commits[count++] = System.nanoTime() - before;
        }
        return Arrays.copyOf(commits, count);
    }

    public static void main(String[] args) throws Exception {
        Commits commits = new Commits(args);
        commits.run(WARM_UP_SECONDS);
        System.out.println("warm");
        long[] took = commits.run(Long.parseLong(args[2]));
        Arrays.sort(took);
        System.out.printf("transactions %d p50_us %d p99_us %d%n", took.length, took[took.length / 2] / 1000, took[took.length * 99 / 100] / 1000);
        System.in.read();
    }
}
