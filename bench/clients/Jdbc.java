import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Properties;
import java.util.StringJoiner;
import java.util.TimeZone;
import java.util.concurrent.Callable;

/** The checks of table.py through Arrow's JDBC driver for Flight SQL. */
public class Jdbc {
  public static void main(String[] args) throws Exception {
    Connection db = connect("base=shop&token=" + System.getenv("MUSTER_TOKEN"));
    check("connect", () -> ask(connect("catalog=shop&user=ann&password=" + System.getenv("PASSWORD")), "COUNT"));
    check("list", () -> list(db.getMetaData()));
    check("query", () -> ask(db, "SELECT id, ltv FROM contacts WHERE country = 'PL'"));
    check("parameters", () -> parameters(db));
    check("timestamps", () -> timestamps(db));
    check("scale", () -> scale(db));
    check("cancel", () -> cancel(db));
    check("ingest", () -> ingest(db));
    check("wrong password", () -> ask(connect("base=shop&user=ann&password=wrong"), "COUNT"));
    check("expired token", () -> ask(connect("base=shop&token=" + System.getenv("EXPIRED_TOKEN")), "COUNT"));
    System.exit(0);
  }

  static void check(String name, Callable<Object> check) {
    try {
      System.out.println(name + ": " + check.call());
    } catch (Exception error) {
      System.out.println(name + ": " + error + " " + error.getCause());
    }
  }

  static Connection connect(String options) throws SQLException {
    Properties tls = new Properties();
    tls.put("tlsRootCerts", System.getenv("MUSTER_CA"));
    return DriverManager.getConnection(System.getenv("MUSTER_FLIGHT_URL").replace("grpc+tls", "jdbc:arrow-flight-sql") + "?" + options, tls);
  }

  static String ask(Connection db, String text) throws SQLException {
    try (Statement statement = db.createStatement()) {
      return cells(statement.executeQuery(text));
    }
  }

  static String cells(ResultSet rows) throws SQLException {
    StringJoiner all = new StringJoiner(" ");
    while (rows.next()) {
      for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
        all.add(rows.getString(i));
      }
    }
    return all.toString();
  }

  /** Asks every property of the server, as database tools do when they connect, and then the tables and columns. */
  static String list(DatabaseMetaData meta) throws Exception {
    for (Method property : meta.getClass().getDeclaredMethods()) {
      if (property.getParameterCount() == 0 && Modifier.isPublic(property.getModifiers())) {
        try {
          property.invoke(meta);
        } catch (ReflectiveOperationException error) {
          throw new SQLException(property.getName(), error.getCause());
        }
      }
    }
    cells(meta.getTables(null, null, "%", null));
    return cells(meta.getColumns("shop", null, "%", "%"));
  }

  static String parameters(Connection db) throws SQLException {
    try (PreparedStatement query = db.prepareStatement("SELECT id FROM contacts WHERE country IN ? AND DID purchase WITHIN ? ORDER BY id LIMIT ?")) {
      query.setArray(1, db.createArrayOf("VARCHAR", new String[] {"PL", "DE", "FR"}));
      query.setString(2, "30d");
      query.setLong(3, 1);
      return cells(query.executeQuery());
    }
  }

  /** Writes and reads an instant in the ways that the manual recommends. table.py starts Java in a zone other than UTC. */
  static String timestamps(Connection db) throws SQLException {
    try (PreparedStatement write = db.prepareStatement("UPSERT CONTACT 'anna' SET seen = ?"); Statement read = db.createStatement()) {
      write.setTimestamp(1, Timestamp.from(Instant.parse("2026-06-01T12:00:00Z")), Calendar.getInstance(TimeZone.getTimeZone("UTC")));
      write.executeUpdate();
      ResultSet rows = read.executeQuery("SELECT seen, seen = '2026-06-01T12:00:00Z' FROM contacts WHERE id = 'anna'");
      rows.next();
      return rows.getObject(1, Instant.class) + " " + rows.getBoolean(2);
    }
  }

  static String scale(Connection db) throws SQLException {
    try (Statement statement = db.createStatement()) {
      ResultSetMetaData columns = statement.executeQuery("SELECT ltv FROM contacts").getMetaData();
      return columns.getPrecision(1) + " " + columns.getScale(1);
    }
  }

  static String cancel(Connection db) throws Exception {
    Callable<Integer> running = () -> ask(db, "SHOW QUERIES").contains("WATCH") ? 1 : 0;
    Statement watch = db.createStatement();
    watch.executeQuery("WATCH SEGMENT poles").next();
    int before = running.call();
    watch.cancel();
    for (int i = 0; i < 100 && running.call() > 0; i++) {
      Thread.sleep(50);
    }
    return before + " " + running.call();
  }

  /** JDBC has no bulk ingest, so this writes in its two ways. */
  static int ingest(Connection db) throws SQLException {
    try (Statement plain = db.createStatement(); PreparedStatement batch = db.prepareStatement("TRACK visit FOR ? (pages = ?)")) {
      plain.execute("TRACK visit FOR 'anna' (pages = 3)");
      batch.setString(1, "ben");
      batch.setLong(2, 4);
      batch.addBatch();
      return plain.getUpdateCount() + Arrays.stream(batch.executeBatch()).sum();
    }
  }
}
