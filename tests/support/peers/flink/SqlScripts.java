import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Scanner;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableDescriptor;
import org.apache.flink.table.api.TableEnvironment;

/**
 * Runs Flink SQL scripts in an embedded cluster. Each line of standard input is a file name, or "gc"; the response is one line, "ok" or
 * "error: ...". The statements of a file are separated by NUL characters. A statement that begins with SELECT or WITH writes to a
 * blackhole sink. Jobs run to their end, so their sources must be bounded.
 */
public final class SqlScripts {
  private static void run(Path file) throws Exception {
    Configuration settings = new Configuration();
    TableEnvironment tables = null;
    for (String statement : Files.readString(file).split("\0")) {
      if (statement.startsWith("SET ")) {
        String[] quoted = statement.split("'");
        (tables == null ? settings : tables.getConfig().getConfiguration()).setString(quoted[1], quoted[3]);
        continue;
      }
      if (tables == null) {
        tables = TableEnvironment.create(EnvironmentSettings.newInstance().withConfiguration(settings).build());
      }
      if (statement.startsWith("SELECT") || statement.startsWith("WITH")) {
        tables.sqlQuery(statement).executeInsert(TableDescriptor.forConnector("blackhole").build()).await();
      } else {
        tables.executeSql(statement).await();
      }
    }
  }

  public static void main(String[] arguments) {
    Scanner requests = new Scanner(System.in);
    while (requests.hasNextLine()) {
      String request = requests.nextLine();
      try {
        if (request.equals("gc")) {
          System.gc();
        } else {
          run(Path.of(request));
        }
        System.out.println("ok");
      } catch (Exception failure) {
        StringBuilder causes = new StringBuilder("error");
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
          causes.append(": ").append(cause.getMessage());
        }
        System.out.println(causes.toString().replace('\n', ' '));
      }
    }
    System.exit(0);
  }
}
