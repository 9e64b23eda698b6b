package serve;

/** The library under test. */
public interface Library {
    /** Returns a new handle on the lock that the request names. */
    Lock open(Request r);

    /** Returns the value of a counter, or null if it does not exist. */
    String get(String key);

    void set(String key, String value);
}
