package view

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// A bar is a span on the time axis of a lock. X and Width are percentages.
type bar struct {
	snapshot.Span
	X, Width string
}

type bars struct {
	Start, End time.Time
	Bars       []bar
}

func newBars(t snapshot.Timeline, now time.Time) bars {
	const minWidth = 0.8 // a hold that was seen once must be visible
	b := bars{Start: now.Add(-time.Second), End: now}
	for _, s := range t.Spans {
		if s.Start.Before(b.Start) {
			b.Start = s.Start
		}
	}
	percent := func(t time.Time) float64 { return min(100*float64(t.Sub(b.Start))/float64(b.End.Sub(b.Start)), 100) }
	for _, s := range t.Spans {
		x := min(percent(s.Start), 100-minWidth)
		b.Bars = append(b.Bars, bar{s, fmt.Sprintf("%.2f%%", x), fmt.Sprintf("%.2f%%", max(percent(s.LastSeen)-x, minWidth))})
	}
	return b
}

// The sizes of a diagram, in SVG units.
const (
	boxWidth, boxHeight = 176, 48
	gapX, gapY          = 76, 52
	margin              = 4
	arrowGap            = 4
)

// A diagram draws a deadlock as a ring of two columns, in which clients and locks alternate.
type diagram struct {
	Width, Height       int
	BoxWidth, BoxHeight int
	Boxes               []box
	Arrows              []arrow
}

type box struct {
	X, Y        int    // the center
	Lock        string // empty for a client
	Title, Note string
}

func (b box) Left() int { return b.X - boxWidth/2 }
func (b box) Top() int  { return b.Y - boxHeight/2 }

type arrow struct {
	X1, Y1, X2, Y2 int
	Angle          int // in degrees, clockwise from the right
	TextX, TextY   int
	Waits          bool // otherwise it leads from a lock to its holder
}

func newDiagram(d holdfast.Deadlock) diagram {
	rows := len(d.Members)
	g := diagram{
		Width: 2*margin + 2*boxWidth + gapX, Height: 2*margin + rows*boxHeight + (rows-1)*gapY,
		BoxWidth: boxWidth, BoxHeight: boxHeight,
	}
	for _, m := range d.Members {
		id := who(m.Host, m.PID, m.Program, m.Label, m.Owner)
		g.Boxes = append(g.Boxes,
			box{Title: shorten(id.What, 20), Note: shorten(id.Where, 27)},
			box{Title: shorten(Text(m.WaitsFor), 20), Note: listing.Kind(m.Kind), Lock: m.WaitsFor})
	}
	for i := range g.Boxes { // clockwise from the top left
		column, row := 1, i-1
		if i == 0 || i > rows {
			column, row = 0, (2*rows-i)%(2*rows)
		}
		g.Boxes[i].X = margin + boxWidth/2 + column*(boxWidth+gapX)
		g.Boxes[i].Y = margin + boxHeight/2 + row*(boxHeight+gapY)
	}
	for i, from := range g.Boxes {
		g.Arrows = append(g.Arrows, newArrow(from, g.Boxes[(i+1)%len(g.Boxes)]))
	}
	if rows == 1 { // both arrows join the same two boxes
		g.Arrows[0].shift(-8, -8)
		g.Arrows[1].shift(8, 32)
	}
	return g
}

func newArrow(from, to box) arrow {
	a := arrow{TextX: (from.X + to.X) / 2, TextY: (from.Y + to.Y) / 2, Waits: from.Lock == ""}
	var dx, dy int
	switch {
	case to.X > from.X:
		dx, a.TextY = boxWidth/2+arrowGap, a.TextY-9
	case to.X < from.X:
		dx, a.TextY, a.Angle = -boxWidth/2-arrowGap, a.TextY-9, 180
	case to.Y > from.Y:
		dy, a.TextX, a.TextY, a.Angle = boxHeight/2+arrowGap, a.TextX+34, a.TextY+3, 90
	default:
		dy, a.TextX, a.TextY, a.Angle = -boxHeight/2-arrowGap, a.TextX+34, a.TextY+5, 270
	}
	a.X1, a.Y1, a.X2, a.Y2 = from.X+dx, from.Y+dy, to.X-dx, to.Y-dy
	return a
}

func (a *arrow) shift(line, text int) { a.Y1, a.Y2, a.TextY = a.Y1+line, a.Y2+line, a.TextY+text }

// shorten cuts s to about the width of the given number of Latin letters.
func shorten(s string, width int) string {
	for i, r := range s {
		if width--; unicode.In(r, unicode.Han, unicode.Hangul, unicode.Hiragana, unicode.Katakana, unicode.So) {
			width--
		}
		if width < 0 {
			return strings.TrimSpace(s[:i]) + "…"
		}
	}
	return s
}
