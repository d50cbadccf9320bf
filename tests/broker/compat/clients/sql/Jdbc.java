import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Timer;
import java.util.TimerTask;
import org.postgresql.PGConnection;

/** pgjdbc:  Jdbc HOST PORT. Prints the answers as JSON. With options (user=ann): who one is after logging in with them, or the code of the error. */
public class Jdbc {
  static final String LONG =
      "SELECT sum(a + b + c) FROM generate_series(1, 9999) a, generate_series(1, 9999) b, generate_series(1, 9999) c";
  static final Map<String, Object> answers = new LinkedHashMap<>();

  public static void main(String[] args) throws Exception {
    if (args.length > 2) {
      logIn(args);
      return;
    }
    Properties who = new Properties();
    who.setProperty("user", "me");
    who.setProperty("sslmode", "prefer");
    try (Connection session = DriverManager.getConnection("jdbc:postgresql://" + args[0] + ":" + args[1] + "/weir", who)) {
      describe(session.getMetaData());
      read(session);
      page(session);
      fail(session);
      cancel(session);
      answers.put("afterwards", rows(session, "SELECT count(*) FROM sales"));
    }
    System.out.println(json(answers));
  }

  static void logIn(String[] args) {
    Properties who = new Properties();
    for (int i = 2; i < args.length; ++i) who.setProperty(args[i].substring(0, args[i].indexOf('=')), args[i].substring(args[i].indexOf('=') + 1));
    try (Connection session = DriverManager.getConnection("jdbc:postgresql://" + args[0] + ":" + args[1] + "/weir", who);
        ResultSet user = session.createStatement().executeQuery("SELECT current_user")) {
      user.next();
      System.out.println(user.getString(1));
    } catch (SQLException refused) {
      System.out.println(refused.getSQLState());
    }
  }

  static void describe(DatabaseMetaData about) throws SQLException {
    answers.put("product", about.getDatabaseProductName() + " " + about.getDatabaseMajorVersion());
    answers.put("schemas", columns(about.getSchemas(null, "public"), "TABLE_SCHEM"));
    answers.put("relations", columns(about.getTables(null, "public", "%", null), "TABLE_NAME", "TABLE_TYPE"));
    answers.put("views", columns(about.getTables(null, null, "per!_%".replace("!", about.getSearchStringEscape()), new String[] {"VIEW"}), "TABLE_NAME"));
    answers.put("columns", columns(about.getColumns(null, "public", "every_type", "%"), "COLUMN_NAME", "TYPE_NAME", "DATA_TYPE", "COLUMN_SIZE", "ORDINAL_POSITION"));
    answers.put("keys", columns(about.getPrimaryKeys(null, "public", "per_customer"), "COLUMN_NAME"));
    answers.put("indexes", columns(about.getIndexInfo(null, "public", "per_customer", false, true), "INDEX_NAME"));
    answers.put("foreign keys", columns(about.getImportedKeys(null, "public", "per_customer"), "PKTABLE_NAME"));
    answers.put("procedures", columns(about.getProcedures(null, "public", "%"), "PROCEDURE_NAME"));
    answers.put("types", columns(about.getTypeInfo(), "TYPE_NAME").toString().contains("numeric"));
  }

  static void read(Connection session) throws SQLException {
    // From the fifth execution the statement is named and its rows are binary.
    List<Object> every = new ArrayList<>();
    try (PreparedStatement query = session.prepareStatement("SELECT * FROM every_type WHERE small = ? AND words <> ?")) {
      for (int run = 0; run < 8; ++run) {
        query.setInt(1, 7);
        query.setString(2, "it's");
        try (ResultSet rows = query.executeQuery()) {
          every.add(rows_of(rows).get(0));
        }
      }
    }
    answers.put("every type", every.get(0));
    answers.put("every type, binary", every.get(7));
    try (PreparedStatement query = session.prepareStatement(
        "SELECT customer FROM per_customer WHERE worth > ? AND last_sale > ? AND customer = ANY(?) AND (?::text IS NULL OR customer = ?) ORDER BY 1")) {
      query.setBigDecimal(1, new BigDecimal("25.5"));
      query.setTimestamp(2, Timestamp.valueOf("2026-03-29 01:00:00"));
      query.setArray(3, session.createArrayOf("text", new String[] {"ann", "cleo", "eve"}));
      query.setNull(4, java.sql.Types.VARCHAR);
      query.setNull(5, java.sql.Types.VARCHAR);
      answers.put("parameters", rows_of(query.executeQuery()));
    }
    try (PreparedStatement query = session.prepareStatement("SELECT ? AS a, ?::date + 1 AS b")) {
      answers.put("parameters known", query.getParameterMetaData().getParameterTypeName(2));
      query.setString(1, "it's; DROP VIEW per_customer --");
      query.setObject(2, java.time.LocalDate.of(2026, 3, 28));
      answers.put("text", rows_of(query.executeQuery()));
    }
  }

  static void page(Connection session) throws SQLException {
    session.setAutoCommit(false);
    try (PreparedStatement query = session.prepareStatement("SELECT id FROM sales ORDER BY id")) {
      query.setFetchSize(4);
      answers.put("pages", rows_of(query.executeQuery()));
    }
    session.commit();
    session.setAutoCommit(true);
    StringBuilder copied = new StringBuilder();
    var lines = session.unwrap(PGConnection.class).getCopyAPI().copyOut("COPY (SELECT customer, worth FROM per_customer ORDER BY 1) TO STDOUT");
    for (byte[] line = lines.readFromCopy(); line != null; line = lines.readFromCopy()) copied.append(new String(line));
    answers.put("copy", copied.toString());
  }

  static void fail(Connection session) throws SQLException {
    List<String> states = new ArrayList<>();
    session.setAutoCommit(false);
    session.setReadOnly(true);
    for (String sql : new String[] {"SELECT 1 / 0", "SELECT 1"}) states.add(state(session, sql));
    session.rollback();
    var here = session.setSavepoint("here");
    states.add(state(session, "SELECT nothing FROM per_customer"));
    session.rollback(here);
    states.add(state(session, "SELECT 1"));
    session.commit();
    session.setAutoCommit(true);
    session.setReadOnly(false);
    answers.put("states", states);
  }

  // Repeat, because the first cancel may arrive before the query starts.
  static void cancel(Connection session) throws SQLException {
    PGConnection driver = session.unwrap(PGConnection.class);
    Timer timer = new Timer(true);
    timer.schedule(new TimerTask() {
      @Override
      public void run() {
        try {
          driver.cancelQuery();
        } catch (SQLException error) {
          throw new IllegalStateException(error);
        }
      }
    }, 200, 200);
    answers.put("cancelled", state(session, LONG));
    timer.cancel();
  }

  static String state(Connection session, String sql) throws SQLException {
    try (Statement statement = session.createStatement()) {
      statement.execute(sql);
      return "none";
    } catch (SQLException error) {
      return error.getSQLState();
    }
  }

  static Object rows(Connection session, String sql) throws SQLException {
    try (Statement statement = session.createStatement()) {
      return rows_of(statement.executeQuery(sql));
    }
  }

  static List<Object> rows_of(ResultSet rows) throws SQLException {
    List<Object> all = new ArrayList<>();
    while (rows.next()) {
      List<Object> row = new ArrayList<>();
      for (int i = 1; i <= rows.getMetaData().getColumnCount(); ++i) row.add(rows.getString(i));
      all.add(row);
    }
    return all;
  }

  static List<Object> columns(ResultSet rows, String... names) throws SQLException {
    List<Object> all = new ArrayList<>();
    while (rows.next()) {
      List<Object> row = new ArrayList<>();
      for (String name : names) row.add(rows.getString(name));
      all.add(names.length == 1 ? row.get(0) : row);
    }
    return all;
  }

  static String json(Object value) {
    if (value == null || value instanceof Boolean) return String.valueOf(value);
    if (value instanceof List<?> list) return "[" + String.join(", ", list.stream().map(Jdbc::json).toList()) + "]";
    if (value instanceof Map<?, ?> map)
      return "{" + String.join(", ", map.entrySet().stream().map(one -> json(one.getKey()) + ": " + json(one.getValue())).toList()) + "}";
    return '"' + value.toString().replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("\t", "\\t") + '"';
  }
}
