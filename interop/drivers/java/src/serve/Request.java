package serve;

import com.google.gson.annotations.SerializedName;

/** A request to a driver. Missing numbers are 0 and missing strings are null. */
public record Request(
        int id,
        String op,
        String thread,
        String kind,
        String name,
        long ttl,
        @SerializedName("wait") long waitMillis, // "wait" would clash with Object.wait
        String key,
        int total,
        int threads) {}
