package nesting

// noPipe stands for a stream that is not a pipe.
const noPipe = "-"

// pipes identifies the pipes on a nested run's standard input and output. The runs of one pipeline
// share a turn, because the writer cannot end before the reader has begun.
type pipes struct{ in, out string }

func samePipe(a, b string) bool { return a == b && a != noPipe }

// parallelTo reports whether both runs read one pipe or write one, as all jobs of a script may.
func (p pipes) parallelTo(q pipes) bool { return samePipe(p.in, q.in) || samePipe(p.out, q.out) }

// feeds reports whether q reads what p writes, directly or through some of the runs between.
func (p pipes) feeds(q pipes, between []pipes) bool {
	written := map[string]bool{p.out: true}
	for range between { // No path has more steps.
		for _, stage := range between {
			if stage.in != noPipe && written[stage.in] {
				written[stage.out] = true
			}
		}
	}
	return q.in != noPipe && written[q.in]
}
