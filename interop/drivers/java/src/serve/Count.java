package serve;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;

/** Increments a counter from several threads, with a GET and a SET under the lock, until it reaches total. */
final class Count {
    private static final long ACQUIRE_TIMEOUT = 60_000;

    private final Library library;
    private final Request r;
    private final List<long[]> holds = new ArrayList<>();
    private long longest;

    Count(Library library, Request r) {
        this.library = library;
        this.r = r;
    }

    /** The value of a reply to count. */
    record Result(int done, long maxwait, List<long[]> holds) {}

    Result run() throws Exception {
        var threads = Executors.newFixedThreadPool(r.threads());
        try {
            Callable<Void> worker = this::worker;
            for (var done : threads.invokeAll(java.util.Collections.nCopies(r.threads(), worker))) {
                done.get();
            }
        } finally {
            threads.shutdown();
        }
        return new Result(holds.size(), longest, holds);
    }

    private Void worker() throws Exception {
        var lock = library.open(r);
        for (boolean finished = false; !finished; ) {
            long start = System.currentTimeMillis();
            if (!lock.acquire(r.ttl(), ACQUIRE_TIMEOUT)) {
                throw new IllegalStateException("lock not acquired");
            }
            long from = System.currentTimeMillis();
            var value = library.get(r.key());
            int n = value == null ? 0 : Integer.parseInt(value);
            finished = n >= r.total();
            if (!finished) {
                library.set(r.key(), String.valueOf(n + 1));
            }
            recordHold(finished, from - start, from);
            lock.unlock();
        }
        return null;
    }

    private synchronized void recordHold(boolean finished, long waited, long from) {
        longest = Math.max(longest, waited);
        if (!finished) {
            holds.add(new long[] {from, System.currentTimeMillis()});
        }
    }
}
