import java.sql.*;
import java.time.Instant;

// Jdbc uses pgJDBC with its defaults. Its argument is a JDBC URL.
public class Jdbc {
    public static void main(String[] args) throws SQLException {
        try (Connection c = DriverManager.getConnection(args[0])) {
            c.createStatement().execute("CREATE TABLE jdbc (id serial PRIMARY KEY, at timestamptz, local timestamp, day date)");
            c.setAutoCommit(false);
            Timestamp at = Timestamp.from(Instant.parse("2020-07-01T23:30:00Z"));
            PreparedStatement insert = c.prepareStatement("INSERT INTO jdbc (at, local, day) VALUES (?, ?, ?)");
            insert.setTimestamp(1, at);
            insert.setTimestamp(2, at);
            insert.setDate(3, new Date(at.getTime()));
            insert.addBatch();
            insert.addBatch();
            insert.executeBatch();
            c.commit();
            PreparedStatement select = c.prepareStatement("SELECT at, local, day FROM jdbc WHERE at = ? AND at = local AND at::date = day");
            select.setFetchSize(1);
            select.setTimestamp(1, at);
            int equal = 0;
            for (int i = 0; i < 7; i++) { // the driver switches to binary results after five runs
                for (ResultSet rows = select.executeQuery(); rows.next(); ) {
                    if (rows.getTimestamp(1).equals(at) && rows.getTimestamp(2).equals(at) && rows.getDate(3).toString().equals("2020-07-02")) {
                        equal++;
                    }
                }
            }
            System.out.println(equal + " " + c.isValid(0) + " " + c.getSchema() + " " + c.getTransactionIsolation());
        }
    }
}
