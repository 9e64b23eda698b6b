package redisson;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.*; // NameMapper is in api in Redisson 3 and in config in Redisson 4
import org.redisson.client.codec.StringCodec;
import org.redisson.config.*;
import serve.Library;
import serve.Lock;
import serve.Request;
import serve.Server;

/**
 * Driver for Redisson. The first argument is a server address or a comma-separated list of cluster nodes.
 * The second is lockWatchdogTimeout in milliseconds.
 */
public class Driver implements Library {
    private final String[] args;
    protected final RedissonClient redisson;
    private RedissonClient mapped;

    protected Driver(String[] args) {
        this.args = args;
        redisson = Redisson.create(config(args));
    }

    public static void main(String[] args) throws Exception {
        new Server(Redisson.class, new Driver(args)).run();
    }

    private static Config config(String[] args) {
        var config = new Config();
        config.setLockWatchdogTimeout(Long.parseLong(args[1]));
        var nodes = args[0].split(",");
        if (nodes.length == 1) {
            config.useSingleServer().setAddress("redis://" + args[0]).setConnectionMinimumIdleSize(1);
        } else {
            var cluster = config.useClusterServers().setMasterConnectionMinimumIdleSize(1).setSlaveConnectionMinimumIdleSize(1);
            for (var node : nodes) {
                cluster.addNodeAddress("redis://" + node);
            }
        }
        return config;
    }

    /** Returns a client that adds a prefix to all names. */
    protected synchronized RedissonClient mapped() {
        if (mapped == null) {
            var config = config(args);
            (config.isClusterConfig() ? config.useClusterServers() : config.useSingleServer()).setNameMapper(new NameMapper() {
                @Override
                public String map(String name) {
                    return "app:" + name;
                }

                @Override
                public String unmap(String name) {
                    return name.substring("app:".length());
                }
            });
            mapped = Redisson.create(config);
        }
        return mapped;
    }

    @Override
    public Lock open(Request r) {
        return switch (String.valueOf(r.kind())) {
            case "fenced" -> new Fenced(redisson.getFencedLock(r.name()));
            case "mapped" -> new Plain(mapped().getLock(r.name()));
            case "read" -> new Plain(redisson.getReadWriteLock(r.name()).readLock());
            case "write" -> new Plain(redisson.getReadWriteLock(r.name()).writeLock());
            case "semaphore" -> new Permit(redisson.getSemaphore(r.name()));
            case "expirable" -> new ExpirablePermit(redisson.getPermitExpirableSemaphore(r.name()));
            case "latch" -> new Latch(redisson.getCountDownLatch(r.name()));
            default -> new Plain(redisson.getLock(r.name()));
        };
    }

    @Override
    public String get(String key) {
        return redisson.<String>getBucket(key, StringCodec.INSTANCE).get();
    }

    @Override
    public void set(String key, String value) {
        redisson.<String>getBucket(key, StringCodec.INSTANCE).set(value);
    }

    /** A lease time of -1 makes Redisson renew the lock. */
    private static long lease(long ttl) {
        return ttl == 0 ? -1 : ttl;
    }

    private static class Plain implements Lock {
        private final RLock lock;

        Plain(RLock lock) {
            this.lock = lock;
        }

        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            if (wait >= 0) {
                return lock.tryLock(wait, lease(ttl), TimeUnit.MILLISECONDS);
            }
            lock.lock(lease(ttl), TimeUnit.MILLISECONDS);
            return true;
        }

        @Override
        public void unlock() {
            lock.unlock();
        }

        @Override
        public Map<String, Callable<?>> extraOps(Request r) {
            return Map.of(
                    "islocked", lock::isLocked,
                    "isheld", lock::isHeldByCurrentThread,
                    "holdcount", lock::getHoldCount,
                    "remaining", lock::remainTimeToLive,
                    "force", lock::forceUnlock);
        }
    }

    /** The only permit of an RSemaphore. The limit is set unless the key exists. */
    private record Permit(RSemaphore semaphore) implements Lock {
        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            semaphore.trySetPermits(1);
            return semaphore.tryAcquire(Duration.ofMillis(wait));
        }

        @Override
        public void unlock() {
            semaphore.release();
        }
    }

    /** Like Permit, for an RPermitExpirableSemaphore. */
    private static final class ExpirablePermit implements Lock {
        private final RPermitExpirableSemaphore semaphore;
        private String id = "00".repeat(16);

        ExpirablePermit(RPermitExpirableSemaphore semaphore) {
            this.semaphore = semaphore;
        }

        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            semaphore.trySetPermits(1);
            var got = semaphore.tryAcquire(wait, lease(ttl), TimeUnit.MILLISECONDS);
            if (got != null) {
                id = got;
            }
            return got != null;
        }

        @Override
        public void unlock() {
            semaphore.release(id);
        }
    }

    /** An RCountDownLatch. Acquiring waits until it is open, and unlocking counts it down. */
    private record Latch(RCountDownLatch latch) implements Lock {
        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            return latch.await(wait, TimeUnit.MILLISECONDS);
        }

        @Override
        public void unlock() {
            latch.countDown();
        }

        @Override
        public Map<String, Callable<?>> extraOps(Request r) {
            return Map.of("setcount", () -> latch.trySetCount(r.total()), "getcount", latch::getCount, "delete", latch::delete);
        }
    }

    private static final class Fenced extends Plain {
        private final RFencedLock lock;
        private long token;

        Fenced(RFencedLock lock) {
            super(lock);
            this.lock = lock;
        }

        @Override
        public boolean acquire(long ttl, long wait) {
            var got = wait < 0 ? lock.lockAndGetToken() : lock.tryLockAndGetToken(wait, lease(ttl), TimeUnit.MILLISECONDS);
            if (got != null) {
                token = got;
            }
            return got != null;
        }

        @Override
        public long token() {
            return token;
        }

        @Override
        public Map<String, Callable<?>> extraOps(Request r) {
            return Map.of("token", lock::getToken);
        }
    }
}
