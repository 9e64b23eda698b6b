package fence;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.transaction.annotation.Transactional;

/** The work that the page leaves to its reader. Without a lock, it would lose updates. */
public class Shop {
    private final JdbcClient jdbc;
    private final EntityManagerFactory jpa; // null for plain JDBC

    @Entity(name = "data")
    public static class Data {
        @Id int id;
        int n;
    }

    Shop(JdbcClient jdbc, EntityManagerFactory jpa) {
        this.jdbc = jdbc;
        this.jpa = jpa;
    }

    @Transactional
    public void sell(String name) {
        if (jpa != null) {
            // Hibernate writes this only at the commit.
            EntityManagerFactoryUtils.getTransactionalEntityManager(jpa).find(Data.class, 1).n++;
            return;
        }
        int n = jdbc.sql("SELECT n FROM data").query(Integer.class).single();
        jdbc.sql("UPDATE data SET n = ?").param(n + 1).update();
    }
}
