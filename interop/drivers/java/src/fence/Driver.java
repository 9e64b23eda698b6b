package fence;

import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;
import serve.Lock;
import serve.Request;
import serve.Server;

/**
 * Adds a Spring application with the manual's fence to the driver for Redisson, whose arguments it takes. A third one is
 * a JDBC URL. A fourth can be "jpa", or "mapped" for a NameMapper. The tests generate the classes Fence and Page from
 * docs/migrate/java-fence.md.
 */
public final class Driver extends redisson.Driver {
    private final Semaphore resumed = new Semaphore(0);
    private final ThreadLocal<Boolean> paused = ThreadLocal.withInitial(() -> false);
    private final DataSource pool;
    private final ApplicationContext spring;

    @EnableTransactionManagement
    static class Transactions {}

    private Driver(String[] args) {
        super(args);
        // A paused thread stops between its lock and its transaction, until the operation resume.
        pool = new DriverManagerDataSource(args[2]) {
            @Override
            public Connection getConnection() throws SQLException {
                if (paused.get()) {
                    resumed.acquireUninterruptibly();
                }
                return super.getConnection();
            }
        };
        spring = application(args.length > 3 ? args[3] : "");
    }

    public static void main(String[] args) throws Exception {
        new Server(Redisson.class, new Driver(args)).run();
    }

    /** Returns an application with the beans that Spring Boot would configure. */
    private ApplicationContext application(String variant) {
        var context = new AnnotationConfigApplicationContext();
        var jpa = variant.equals("jpa") ? entityManagers() : null;
        PlatformTransactionManager manager = jpa != null ? new JpaTransactionManager(jpa) : new JdbcTransactionManager(pool);
        var jdbc = JdbcClient.create(pool);
        context.registerBean(RedissonClient.class, () -> variant.equals("mapped") ? mapped() : redisson);
        context.registerBean(PlatformTransactionManager.class, () -> manager);
        context.registerBean(TransactionTemplate.class, () -> new TransactionTemplate(manager));
        context.registerBean(JdbcClient.class, () -> jdbc);
        context.registerBean(Shop.class, () -> new Shop(jdbc, jpa));
        context.register(Transactions.class, Fence.class);
        context.refresh();
        return context;
    }

    private EntityManagerFactory entityManagers() {
        var factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setPackagesToScan("fence");
        factory.afterPropertiesSet();
        return factory.getObject();
    }

    @Override
    public Lock open(Request r) {
        return "sql".equals(r.kind()) ? new Session() : super.open(r);
    }

    /** A thread's transaction. */
    private final class Session implements Lock {
        private TransactionStatus transaction;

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
            var fence = spring.getBean(Fence.class);
            var manager = spring.getBean(PlatformTransactionManager.class);
            var jdbc = spring.getBean(JdbcClient.class);
            return Map.of(
                    "pay", done(() -> {
                        paused.set("paused".equals(r.key()));
                        Page.sell(fence, spring.getBean(Shop.class), r.name());
                    }),
                    "resume", done(resumed::release),
                    "begin", done(() -> transaction = manager.getTransaction(null)),
                    "fence", done(() -> fence.check(r.name(), Long.parseLong(r.key()))),
                    "execute", done(() -> jdbc.sql(r.key()).update()),
                    "query", () -> jdbc.sql(r.key()).query(String.class).single(),
                    "script", done(() -> new ResourceDatabasePopulator(new ByteArrayResource(r.key().getBytes())).execute(pool)),
                    "commit", done(() -> manager.commit(transaction)));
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
