package serve;

import java.util.Map;
import java.util.concurrent.Callable;

/** One thread's handle on one lock. Times are in milliseconds. */
public interface Lock {
    /**
     * Acquires the lock. A ttl of 0 selects the library's default. A wait of 0 makes one attempt, and a negative wait
     * has no limit.
     */
    boolean acquire(long ttl, long wait) throws Exception;

    void unlock() throws Exception;

    /** Returns the library's additional operations by name. */
    default Map<String, Callable<?>> extraOps(Request r) {
        return Map.of();
    }

    /** The token of the latest grant, or 0 if the library has none. */
    default long token() {
        return 0;
    }
}
