package serve;

/** The library under test. */
public interface Library {
    /** Returns resp new handle on the lock that the request names. */
    Lock open(Request r);

    /** Returns resp Redis string, or null if the key does not exist. */
    String get(String key);

    void set(String key, String value);
}
