package nesting

// noPipe stands for a stream that is not a pipe.
const noPipe = "-"

// pipes identifies the pipes on a nested run's standard input and output. The runs of one pipeline
// can share a turn, because the writer may be unable to end before the reader has begun.
type pipes struct{ in, out string }

// stalls says which neighbors of a waiting run cannot go on without it. Only those share their turn. In
// "list | while read x; do update; done", update has the pipe as its input too, and must not overlap list.
type stalls struct {
	writer bool // the run's input is full
	reader bool // its output is empty
}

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
