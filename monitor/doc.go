// Package monitor has no code. Its subdirectories turn a client's events into Prometheus
// metrics (prommonitor), OpenTelemetry metrics and spans (otelmonitor), and logs
// (slogmonitor). Each links only its own library, and a client may use several.
//
// In the metrics, counters and gauges start at zero, and a group's series appear with its first
// call. Each name of a Multi counts as one lock, and so does each lease of a semaphore. A reentrant
// call counts as a wait, but not as another lock. Detach counts as the end of a lock, and Adopt as
// a beginning. Latches are not reported.
package monitor
