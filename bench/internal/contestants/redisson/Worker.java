import com.google.gson.Gson;
import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.redisson.Redisson;
import org.redisson.api.RBucket;
import org.redisson.api.RLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.LongCodec;
import org.redisson.config.Config;

/** The worker for Redisson. See protocol.go for its operations, and serve.go for the Go worker. */
public final class Worker {
    record Settings(String URL, long TTL, String Kind) {}

    record Request(String Op, Settings Settings, int N, long At, long Duration, long Pause, String Shared, boolean OneName, Turn Turn) {}

    record Turn(long Work, String Stock) {}

    static final class Reply {
        String Error;
        long CPU;
        long At;
        final List<Long> Samples = new ArrayList<>();
        final List<Integer> Grants = new ArrayList<>();
        int Overlaps;
        long Worked;
        int Sold;
    }

    private static final int SEMAPHORE_LIMIT = 2000;
    private static final long WAKE_TIME = 200_000;
    private static final Turn SHORTEST_TURN = new Turn(1000, "");
    private static final VarHandle WORD = MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final OperatingSystemMXBean OS = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final RedissonClient client;
    private final Settings settings;
    private final Map<String, RPermitExpirableSemaphore> semaphores = new ConcurrentHashMap<>();
    private final RLock first;
    private Future<Long> granted;

    private Worker(Settings settings) {
        var config = new Config();
        config.setLockWatchdogTimeout(TimeUnit.NANOSECONDS.toMillis(settings.TTL));
        config.useSingleServer().setAddress(settings.URL.split("\\?")[0]); // The query is for Holdfast.
        client = Redisson.create(config);
        this.settings = settings;
        first = getLock(lockName(0));
    }

    private RLock getLock(String name) {
        return settings.Kind.equals("read") ? client.getReadWriteLock(name).readLock() : client.getLock(name);
    }

    /** Acquires a lock or a permit, and returns the call that releases it. */
    private Runnable acquire(String name) throws InterruptedException {
        if (!settings.Kind.equals("permit")) {
            RLock lock = getLock(name);
            lock.lock();
            return lock::unlock;
        }
        var semaphore = semaphores.computeIfAbsent(name, this::createSemaphore);
        String permit = semaphore.acquire(settings.TTL, TimeUnit.NANOSECONDS);
        return () -> semaphore.release(permit);
    }

    /** Sets the limit, which Redisson needs once. That happens during the warm-up. */
    private RPermitExpirableSemaphore createSemaphore(String name) {
        var semaphore = client.getPermitExpirableSemaphore(name);
        semaphore.trySetPermits(SEMAPHORE_LIMIT);
        return semaphore;
    }

    public static void main(String[] args) throws Exception {
        var json = new Gson();
        Worker worker = null;
        var in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            var reply = new Reply();
            long before = OS.getProcessCpuTime();
            try {
                var request = json.fromJson(line, Request.class);
                if (request.Op.equals("open")) {
                    worker = new Worker(request.Settings);
                } else {
                    worker.handle(request, reply);
                }
            } catch (Exception e) {
                reply.Error = e.toString();
            }
            reply.CPU = OS.getProcessCpuTime() - before;
            System.out.println(json.toJson(reply));
        }
        System.exit(0);
    }

    private void handle(Request request, Reply reply) throws Exception {
        switch (request.Op) {
            case "cycle" -> cycle(request, reply);
            case "lock" -> first.lock();
            case "unlock" -> {
                TimeUnit.NANOSECONDS.sleep(request.Duration);
                reply.At = now();
                first.unlock();
                Thread.sleep(3); // the reply would compete with the waiter for a CPU
            }
            case "prepare" -> {} // the pool has a thread
            case "await" -> granted = threads.submit(() -> {
                first.lock();
                long at = now();
                first.unlock();
                return at;
            });
            case "granted" -> reply.At = granted.get();
            case "idle" -> TimeUnit.NANOSECONDS.sleep(request.Duration);
            case "close" -> {
                threads.shutdown();
                client.shutdown();
            }
            default -> throw new IllegalArgumentException("unknown operation " + request.Op);
        }
    }

    private void cycle(Request request, Reply total) throws Exception {
        ByteBuffer holders = request.Shared.isEmpty() ? null : mapWord(request.Shared);
        var loops = new ArrayList<Future<Reply>>();
        for (int i = 0; i < request.N; i++) {
            String name = lockName(holders != null || request.OneName ? 0 : i);
            loops.add(threads.submit(() -> loop(request, name, holders)));
        }
        for (var loop : loops) {
            Reply one = loop.get();
            total.Samples.addAll(one.Samples);
            total.Grants.addAll(one.Grants);
            total.Overlaps += one.Overlaps;
            total.Worked += one.Worked;
            total.Sold += one.Sold;
            total.At = Math.max(total.At, one.At);
        }
    }

    private Reply loop(Request request, String name, ByteBuffer holders) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(request.At - now());
        var reply = new Reply();
        long end = System.nanoTime() + request.At + request.Duration - now();
        int grants = 0;
        do {
            if (request.Pause > 0) { // Thread.sleep would round to milliseconds
                LockSupport.parkNanos((long) (ThreadLocalRandom.current().nextExponential() * request.Pause));
            }
            long began = System.nanoTime();
            Runnable release = acquire(name);
            long locked = System.nanoTime();
            if (locked < end) {
                grants++;
            }
            if (holders != null) {
                hold(holders, request.Turn != null ? request.Turn : SHORTEST_TURN, locked, reply);
            }
            release.run();
            reply.Samples.add((holders != null || request.OneName ? locked : System.nanoTime()) - began);
        } while (System.nanoTime() < end);
        reply.Grants.add(grants);
        reply.At = now();
        return reply;
    }

    private void hold(ByteBuffer holders, Turn turn, long since, Reply reply) {
        if ((int) WORD.getAndAdd(holders, 0, 1) != 0) {
            reply.Overlaps++;
        }
        if (turn.Stock.isEmpty()) {
            workUntil(since + turn.Work);
        } else if (sell(turn.Stock)) {
            reply.Sold++;
        }
        WORD.getAndAdd(holders, 0, -1);
        reply.Worked += System.nanoTime() - since;
    }

    private static void workUntil(long end) {
        for (long left; (left = end - System.nanoTime()) > 0; ) {
            if (left > WAKE_TIME) {
                LockSupport.parkNanos(left - WAKE_TIME);
            }
        }
    }

    private boolean sell(String key) {
        RBucket<Long> bucket = client.getBucket(key, LongCodec.INSTANCE);
        long stock = bucket.get();
        if (stock > 0) {
            bucket.set(stock - 1);
        }
        return stock > 0;
    }

    private static ByteBuffer mapWord(String path) throws Exception {
        try (var file = new RandomAccessFile(path, "rw")) {
            return file.getChannel().map(FileChannel.MapMode.READ_WRITE, 0, 4);
        }
    }

    private static String lockName(int i) {
        return String.format("order:%08d", i);
    }

    private static long now() {
        Instant t = Instant.now();
        return t.getEpochSecond() * 1_000_000_000 + t.getNano();
    }
}
