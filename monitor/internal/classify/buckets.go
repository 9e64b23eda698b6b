package classify

// Buckets returns the default bounds of the duration histograms, in seconds. They range from
// one request to a long job.
func Buckets() []float64 {
	return []float64{0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 900, 3600}
}
