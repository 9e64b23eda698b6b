package serve;

import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Implements the driver protocol of interop/README.md. */
public final class Server {
    private final Class<?> client;
    private final Library library;
    private final Gson gson = new Gson();
    private final PrintStream out = System.out;
    private final Map<String, Session> sessions = new HashMap<>();

    /** The library's name and version are read from the package of client. */
    public Server(Class<?> client, Library library) {
        this.client = client;
        this.library = library;
    }

    /** Serves requests until standard input closes, then exits. */
    public void run() throws IOException {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null; ) {
            var r = gson.fromJson(line, Request.class);
            if (r.op().equals("exit")) {
                break;
            }
            var session = sessions.computeIfAbsent(String.valueOf(r.thread()), id -> new Session());
            session.thread.execute(() -> session.handle(r));
        }
        Runtime.getRuntime().halt(0); // the libraries take seconds to shut down
    }

    private Object hello() {
        var ops = new TreeSet<>(java.util.List.of("trylock", "lock", "unlock", "count"));
        var any = new Request(0, "hello", null, null, "hello", 0, 0, null, 0, 0);
        ops.addAll(library.open(any).extraOps(any).keySet());
        var about = client.getPackage();
        return Map.of("client", about.getImplementationTitle(), "version", about.getImplementationVersion(), "ops", ops);
    }

    /** A thread that handles its requests sequentially and has its own lock handles. */
    private final class Session {
        final ExecutorService thread = Executors.newSingleThreadExecutor();
        private final Map<String, Lock> locks = new HashMap<>();

        void handle(Request r) {
            var resp = new LinkedHashMap<String, Object>();
            resp.put("id", r.id());
            try {
                execute(r, resp);
                resp.put("ok", true);
            } catch (Throwable e) {
                resp.put("ok", false);
                resp.put("error", e.toString());
            }
            out.println(gson.toJson(resp));
        }

        private void execute(Request r, Map<String, Object> resp) throws Exception {
            switch (r.op()) {
                case "hello" -> resp.put("value", hello());
                case "count" -> resp.put("value", new Count(library, r).run());
                case "trylock" -> acquire(lock(r), r.ttl(), 0, resp);
                case "lock" -> acquire(lock(r), r.ttl(), r.waitMillis(), resp);
                case "unlock" -> lock(r).unlock();
                default -> {
                    var extraOps = lock(r).extraOps(r).get(r.op());
                    if (extraOps == null) {
                        throw new UnsupportedOperationException("unsupported");
                    }
                    resp.put("value", extraOps.call());
                }
            }
        }

        private Lock lock(Request r) {
            return locks.computeIfAbsent(r.kind() + " " + r.name(), id -> library.open(r));
        }

        private void acquire(Lock lock, long ttl, long wait, Map<String, Object> resp) throws Exception {
            resp.put("value", lock.acquire(ttl, wait));
            resp.put("at", System.currentTimeMillis());
            resp.put("token", lock.token());
        }
    }
}
