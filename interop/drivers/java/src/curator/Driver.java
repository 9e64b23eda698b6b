package curator;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.framework.recipes.locks.Lease;
import org.apache.curator.retry.RetryOneTime;
import serve.Library;
import serve.Lock;
import serve.Request;
import serve.Server;

/** Driver for Curator's InterProcessMutex, InterProcessReadWriteLock and InterProcessSemaphoreV2. */
public record Driver(CuratorFramework client, String prefix) implements Library {
    /** A thread can downgrade only if its read lock and its write lock come from one object. */
    private static final ThreadLocal<Map<String, InterProcessReadWriteLock>> READ_WRITE_LOCKS =
            ThreadLocal.withInitial(HashMap::new);

    private static final Pattern PERMITS = Pattern.compile("(\\d+)of(\\d+)");

    public static void main(String[] args) throws Exception {
        int timeout = Integer.parseInt(args[2]);
        var client = CuratorFrameworkFactory.newClient(args[0], timeout, timeout, new RetryOneTime(100));
        client.start();
        client.blockUntilConnected();
        new Server(InterProcessMutex.class, new Driver(client, args[1])).run();
    }

    @Override
    public Lock open(Request r) {
        var path = prefix + r.name();
        var permits = PERMITS.matcher(String.valueOf(r.kind()));
        if (permits.matches()) {
            var semaphore = new InterProcessSemaphoreV2(client, path, Integer.parseInt(permits.group(2)));
            return new Permits(semaphore, Integer.parseInt(permits.group(1)));
        }
        return new Mutex(switch (String.valueOf(r.kind())) {
            case "read" -> readWriteLock(path).readLock();
            case "write" -> readWriteLock(path).writeLock();
            default -> new InterProcessMutex(client, path);
        });
    }

    private InterProcessReadWriteLock readWriteLock(String path) {
        return READ_WRITE_LOCKS.get().computeIfAbsent(path, p -> new InterProcessReadWriteLock(client, p));
    }

    @Override
    public String get(String key) {
        try {
            return Files.readString(Path.of(key));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void set(String key, String value) {
        try {
            Files.writeString(Path.of(key), value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Permits implements Lock {
        private final InterProcessSemaphoreV2 semaphore;
        private final int count;
        private Collection<Lease> leases;

        Permits(InterProcessSemaphoreV2 semaphore, int count) {
            this.semaphore = semaphore;
            this.count = count;
        }

        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            leases = wait < 0 ? semaphore.acquire(count) : semaphore.acquire(count, wait, TimeUnit.MILLISECONDS);
            return leases != null;
        }

        @Override
        public void unlock() throws Exception {
            for (var lease : leases) {
                lease.close();
            }
        }
    }

    private static final class Mutex implements Lock {
        private final InterProcessMutex mutex;
        private volatile boolean revoked;

        Mutex(InterProcessMutex mutex) {
            this.mutex = mutex;
            mutex.makeRevocable(m -> revoked = true);
        }

        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            if (wait >= 0) {
                return mutex.acquire(wait, TimeUnit.MILLISECONDS);
            }
            mutex.acquire();
            return true;
        }

        @Override
        public void unlock() throws Exception {
            mutex.release();
        }

        @Override
        public Map<String, Callable<?>> extraOps(Request r) {
            return Map.of("revoked", () -> revoked);
        }
    }
}
