import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;

/** The checks of postgres.py through pgJDBC. */
public class Jdbc {
  /** From its sixth execution on the driver names a statement, and takes its rows in binary. */
  static final int RUNS = 7;

  public static void main(String[] args) throws Exception {
    Connection db = connect();
    DatabaseMetaData meta = db.getMetaData();
    check("connection", () -> List.of(db.isValid(60), db.getSchema(), db.getCatalog(), db.getTransactionIsolation(), meta.getSQLKeywords() != null));
    check("rows", () -> repeated(db.prepareStatement("SELECT * FROM contacts ORDER BY id LIMIT 6")));
    check("parameters", () -> parameters(db));
    check("schemas", () -> cells(meta.getSchemas(), "TABLE_SCHEM"));
    check("tables", () -> cells(meta.getTables(null, null, "%", new String[] {"TABLE", "VIEW"}), "TABLE_SCHEM", "TABLE_NAME", "TABLE_TYPE"));
    check("columns", () -> cells(meta.getColumns(null, "segments", "big", "%"),
        "COLUMN_NAME", "DATA_TYPE", "TYPE_NAME", "COLUMN_SIZE", "DECIMAL_DIGITS", "ORDINAL_POSITION", "IS_NULLABLE"));
    check("keys", () -> cells(meta.getPrimaryKeys(null, "public", "pet"), "COLUMN_NAME", "KEY_SEQ", "PK_NAME"));
    check("foreign keys", () -> cells(meta.getImportedKeys(null, "public", "pet"), "PKTABLE_NAME", "PKCOLUMN_NAME", "FKCOLUMN_NAME", "DELETE_RULE", "FK_NAME"));
    check("indexes", () -> cells(meta.getIndexInfo(null, "public", "pet", false, true), "INDEX_NAME", "NON_UNIQUE", "COLUMN_NAME", "ASC_OR_DESC"));
    check("routines", () -> List.of(cells(meta.getProcedures(null, "public", "%")), cells(meta.getFunctions(null, "public", "%"))));
    check("types", () -> cells(meta.getTypeInfo(), "TYPE_NAME").contains("timestamptz"));
    check("fetch size", () -> inPieces(db));
  }

  static void check(String name, Callable<Object> check) {
    Object seen;
    try {
      seen = check.call();
    } catch (Exception error) {
      seen = "FAILED " + error;
    }
    System.out.println((name + ": " + seen).replace("\n", "\\n"));
  }

  static Connection connect() throws SQLException {
    Properties login = new Properties();
    for (String name : List.of("user", "password", "sslmode", "sslrootcert")) {
      login.put(name, System.getenv().getOrDefault("PG" + name.toUpperCase(), ""));
    }
    for (int tries = 1; ; tries++) { // on a busy machine, loading Java's classes of TLS takes longer than a handshake may
      try {
        return DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + System.getenv("PGPORT") + "/shop", login);
      } catch (SQLException error) {
        if (tries == 5) {
          throw error;
        }
      }
    }
  }

  /** Returns some columns of all rows, or all columns with their types. */
  static List<Object> cells(ResultSet rows, String... columns) throws SQLException {
    List<Object> all = new ArrayList<>();
    ResultSetMetaData types = rows.getMetaData();
    while (rows.next()) {
      for (String column : columns) {
        all.add(rows.getString(column));
      }
      for (int i = 1; columns.length == 0 && i <= types.getColumnCount(); i++) {
        Object value = rows.getObject(i);
        all.add(types.getColumnTypeName(i) + " " + (value instanceof java.sql.Array array ? Arrays.toString((Object[]) array.getArray()) : value));
      }
    }
    return all;
  }

  /** Returns the first answer and the last. */
  static Object repeated(PreparedStatement query) throws SQLException {
    List<Object> answers = new ArrayList<>();
    for (int i = 0; i < RUNS; i++) {
      answers.add(cells(query.executeQuery()));
    }
    return List.of(answers.get(0), answers.get(RUNS - 1));
  }

  static Object parameters(Connection db) throws SQLException {
    PreparedStatement query = db.prepareStatement(
        "SELECT count(*) FROM contacts WHERE country = ? AND age > ? AND ltv > ? AND created_at > ? AND born < ? AND vip = ? AND score < ? AND age = ANY(?)");
    query.setString(1, "PL");
    query.setInt(2, 20);
    query.setBigDecimal(3, new BigDecimal("10.50"));
    query.setTimestamp(4, Timestamp.valueOf("2025-06-01 00:00:00"));
    query.setDate(5, Date.valueOf("1990-01-01"));
    query.setBoolean(6, true);
    query.setDouble(7, 0.5);
    query.setArray(8, db.createArrayOf("int8", new Long[] {24L, 36L, 48L}));
    return repeated(query);
  }

  static int inPieces(Connection db) throws SQLException {
    db.setAutoCommit(false);
    db.setReadOnly(true);
    try (Statement statement = db.createStatement()) {
      statement.setFetchSize(70);
      int rows = cells(statement.executeQuery("SELECT id FROM contacts"), "id").size();
      db.commit();
      return rows;
    }
  }
}
