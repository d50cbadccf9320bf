import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import org.apache.kafka.streams.tests.SmokeTestDriver;

/**
 * ExactlyOnceDriver BOOTSTRAP: generates the input of Kafka Streams' smoke test, and prints the verdict for exactly_once_v2.
 *
 * <p>Kafka's verifier first checks that no transaction is open. It reads the end offsets before the last stable offsets, and fails
 * if a transaction commits in between. It must therefore start only after the application has processed all input.
 */
public class ExactlyOnceDriver {
    private static final int KEYS = 20;
    private static final int RECORDS_PER_KEY = 1000;

    public static void main(String[] arguments) {
        String bootstrap = arguments[0];
        var input = SmokeTestDriver.generate(bootstrap, KEYS, RECORDS_PER_KEY, Duration.ofSeconds(90));

        // The verification for at_least_once waits until the results are complete and no more records arrive.
        PrintStream output = System.out;
        System.setOut(new PrintStream(OutputStream.nullOutputStream()));
        SmokeTestDriver.verify(bootstrap, input, RECORDS_PER_KEY, false);
        System.setOut(output);

        SmokeTestDriver.verify(bootstrap, input, RECORDS_PER_KEY, true);
    }
}
