// Package monitor has no code. Its subdirectories turn a client's events into Prometheus
// metrics (prommonitor), OpenTelemetry metrics and spans (otelmonitor), and logs
// (slogmonitor). Each links only its own library, and a client may use several.
package monitor
