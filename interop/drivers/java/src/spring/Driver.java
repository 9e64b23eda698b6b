package spring;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.integration.support.locks.DistributedLock;
import serve.Library;
import serve.Lock;
import serve.Request;
import serve.Server;

/** Driver for Spring Integration's RedisLockRegistry with the key "jobs". The second argument is the RedisLockType. */
public final class Driver implements Library {
    private final RedisLockRegistry registry;
    private final StringRedisTemplate redis;

    private Driver(LettuceConnectionFactory connections, RedisLockType type) {
        registry = new RedisLockRegistry(connections, "jobs");
        registry.setRedisLockType(type);
        redis = new StringRedisTemplate(connections);
    }

    public static void main(String[] args) throws Exception {
        var address = args[0].split(":");
        var server = new RedisStandaloneConfiguration(address[0], Integer.parseInt(address[1]));
        var connections = new LettuceConnectionFactory(server);
        connections.start();
        new Server(RedisLockRegistry.class, new Driver(connections, RedisLockType.valueOf(args[1]))).run();
    }

    @Override
    public Lock open(Request r) {
        return new Registered(registry.obtain(r.name()), r.name());
    }

    @Override
    public String get(String key) {
        return redis.opsForValue().get(key);
    }

    @Override
    public void set(String key, String value) {
        redis.opsForValue().set(key, value);
    }

    private final class Registered implements Lock {
        private final DistributedLock lock;
        private final String name;

        Registered(DistributedLock lock, String name) {
            this.lock = lock;
            this.name = name;
        }

        @Override
        public boolean acquire(long ttl, long wait) throws Exception {
            var lease = Duration.ofMillis(ttl == 0 ? 60_000 : ttl); // the registry's default
            if (wait >= 0) {
                return lock.tryLock(Duration.ofMillis(wait), lease);
            }
            lock.lock(lease);
            return true;
        }

        @Override
        public void unlock() {
            lock.unlock();
        }

        @Override
        public Map<String, Callable<?>> extraOps(Request r) {
            return Map.of("extend", () -> {
                registry.renewLock(name, Duration.ofMillis(r.ttl()));
                return null;
            });
        }
    }
}
