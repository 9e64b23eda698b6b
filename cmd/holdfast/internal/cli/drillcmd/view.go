package drillcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// repeatAfter is how long the text omits further findings of one sort. The result counts them.
const repeatAfter = 30 * time.Second

// A view prints a drill's events and its result to standard output, and its progress to a terminal.
// Once standard output has failed, it uses standard error, because Ctrl-C also ends a pipe's reader.
type view struct {
	out     *output.Printer
	ledger  *ledger
	began   time.Time
	printed map[string]time.Time // when each sort of finding was last printed
	err     error                // the failure of standard output
}

func (v *view) begin(p plan, store *connect.Store, length time.Duration) {
	text := fmt.Sprintf("Locking with %d clients and a TTL of %s%s.", p.holders+1, seconds(p.ttl), store.LocationSuffix())
	steps := fmt.Sprintf("Restart the store or fail it over now. Go on until %s, and then press Ctrl-C. "+
		"The drill ends by itself after %s (--for).", allServersBack, duration.Format(length))
	switch {
	case v.out.Quiet:
	case v.out.JSON:
		v.print(event{Time: time.Now(), Event: "started", Message: text + " " + steps})
	default:
		v.write(v.out.Sanitize(text) + "\n" + output.Paragraph(steps))
	}
}

func (v *view) hasFailed() bool { return v.err != nil }

// follow prints events until ctx ends or done reports true.
func (v *view) follow(ctx context.Context, done func() bool, status func(elapsed time.Duration) string) {
	for !done() && backoff.Sleep(ctx, 2*tick) {
		v.printAll(v.ledger.takeEvents())
		if v.out.ShowsProgress() && !v.out.JSON {
			t := v.ledger.counts()
			v.out.SetStatus(fmt.Sprintf("%s; %d leases, %d lost", status(time.Since(v.began)), t.leases, t.lost()))
		}
	}
}

func (v *view) printAll(events []event) {
	for _, e := range events {
		v.print(e)
	}
}

func (v *view) print(e event) {
	switch {
	case v.out.Quiet:
	case v.out.JSON:
		e.Message, e.Error = v.out.Sanitize(e.Message), v.out.Sanitize(e.Error)
		e.Time = e.Time.UTC()
		v.writeRecord(e)
	case e.Name == "" || e.Time.Sub(v.printed[e.Event]) > repeatAfter:
		v.printed[e.Event] = e.Time
		v.write(v.out.Sanitize(e.text()) + "\n")
	}
}

func (v *view) write(text string) {
	v.out.ClearStatus()
	v.out.Flush()
	if v.err == nil {
		v.err = output.Write(text)
	}
	if v.err != nil {
		v.out.PrintTable(text)
	}
}

func (v *view) writeRecord(record any) {
	line, _ := output.JSONLine(record) // Events and results cannot fail.
	v.write(line)
}

// end prints the last events and the result. It returns the failure of standard output, if any.
func (v *view) end(r result, events []event) error {
	v.printAll(events)
	if v.out.JSON {
		v.writeRecord(r.json())
		return v.err
	}
	if !v.out.Quiet {
		v.write("\n")
	}
	v.write(r.text())
	return v.err
}

func (r result) text() string {
	pause, stranded := "none", "0"
	if r.interruptions > 0 {
		pause = pauseText(r.longestPause)
	}
	if r.unfinished {
		pause = "at least " + seconds(r.longestPause)
	}
	if r.stranded > 0 {
		stranded = fmt.Sprintf("%d, for %s", r.stranded, seconds(r.longestStrand))
	}
	if r.stillStranded {
		stranded = fmt.Sprintf("%d, for at least %s", r.stranded, seconds(r.longestStrand))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "longest pause      %s\n", pause)
	fmt.Fprintf(&b, "leases lost        %d of %d\n", r.lost(), r.leases)
	fmt.Fprintf(&b, "second holders     %d\n", r.secondHolders)
	fmt.Fprintf(&b, "tokens gone back   %d\n", r.tokensBack)
	fmt.Fprintf(&b, "locks stranded     %s\n", stranded)
	for _, text := range r.advice() {
		b.WriteString("\n" + output.Paragraph(text))
	}
	return b.String()
}

type resultJSON struct {
	Time            time.Time `json:"time"`
	Event           string    `json:"event"`
	Severity        string    `json:"severity"`
	Duration        *float64  `json:"duration"`
	TTL             *float64  `json:"ttl"`
	Interruptions   int       `json:"interruptions"`
	LongestPause    *float64  `json:"longest_pause"`
	Unfinished      bool      `json:"unfinished,omitempty"`
	Leases          int       `json:"leases"`
	LeasesLost      int       `json:"leases_lost"`
	SecondHolders   int       `json:"second_holders"`
	TokensGoneBack  int       `json:"tokens_gone_back"`
	LocksStranded   int       `json:"locks_stranded"`
	LongestStranded *float64  `json:"longest_stranded,omitempty"`
	Stalled         *float64  `json:"stalled,omitempty"`
	NeededTTL       *float64  `json:"needed_ttl,omitempty"`
	Advice          []string  `json:"advice"`
}

func (r result) json() resultJSON {
	return resultJSON{
		Time: time.Now().UTC(), Event: "result", Severity: r.severity().String(),
		Duration: lockjson.Seconds(r.length), TTL: lockjson.Seconds(r.ttl),
		Interruptions: r.interruptions, LongestPause: lockjson.Seconds(r.longestPause), Unfinished: r.unfinished,
		Leases: r.leases, LeasesLost: r.lost(), SecondHolders: r.secondHolders, TokensGoneBack: r.tokensBack,
		LocksStranded: r.stranded, LongestStranded: lockjson.SecondsIfAny(r.longestStrand),
		Stalled: lockjson.SecondsIfAny(r.stalled), NeededTTL: lockjson.SecondsIfAny(r.neededTTL()), Advice: r.advice(),
	}
}
