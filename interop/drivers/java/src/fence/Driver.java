package fence;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.redisson.Redisson;
import serve.Lock;
import serve.Request;
import serve.Server;

/**
 * Adds the manual's fence to the driver for Redisson, whose arguments it takes. A third one is a JDBC URL. The tests
 * generate the class Page from docs/migrate/java-fence.md.
 */
public final class Driver extends redisson.Driver {
    private final String url;
    private final Semaphore resumed = new Semaphore(0);

    private Driver(String[] args) {
        super(args);
        url = args[2];
    }

    public static void main(String[] args) throws Exception {
        new Server(Redisson.class, new Driver(args)).run();
    }

    /** The work that the page leaves to its reader. */
    static void readAndWrite(Connection db) throws SQLException {
        long n = Long.parseLong(execute(db, "SELECT n FROM data"));
        execute(db, "UPDATE data SET n = " + (n + 1));
    }

    /** Returns the first value of the statement's result, or "" if it has none. */
    private static String execute(Connection db, String statement) throws SQLException {
        try (var s = db.createStatement()) {
            return s.execute(statement) && s.getResultSet().next() ? s.getResultSet().getString(1) : "";
        }
    }

    @Override
    public Lock open(Request r) {
        return "sql".equals(r.kind()) ? new Session() : super.open(r);
    }

    /** Returns a pool that does not reuse connections. If pause is set, it first waits for the operation resume. */
    private DataSource pool(boolean pause) {
        return (DataSource) Proxy.newProxyInstance(Driver.class.getClassLoader(), new Class<?>[] {DataSource.class}, (pool, method, args) -> {
            if (pause) {
                resumed.acquire();
            }
            return DriverManager.getConnection(url);
        });
    }

    /** A thread's connection to the database. */
    private final class Session implements Lock {
        private Connection db;

        private Connection db() throws SQLException {
            if (db == null) {
                db = DriverManager.getConnection(url);
            }
            return db;
        }

        @Override
        public boolean acquire(long ttl, long wait) {
            throw new UnsupportedOperationException("unsupported");
        }

        @Override
        public void unlock() {
            throw new UnsupportedOperationException("unsupported");
        }

        @Override
        public Map<String, Callable<?>> extraOps(Request r) {
            return Map.of(
                    "pay", done(() -> Page.pay(redisson, pool("paused".equals(r.key())), r.name())),
                    "resume", done(resumed::release),
                    "begin", done(() -> db().setAutoCommit(false)),
                    "fence", done(() -> Page.fence(db(), r.name(), Long.parseLong(r.key()))),
                    "execute", () -> execute(db(), r.key()),
                    "commit", done(() -> db().commit()));
        }
    }

    private interface Step {
        void run() throws Exception;
    }

    private static Callable<?> done(Step step) {
        return () -> {
            step.run();
            return true;
        };
    }
}
