package view

import (
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestDiagramIsARing(t *testing.T) {
	for n := 1; n <= 6; n++ {
		g := newDiagram(holdfast.Deadlock{Members: make([]holdfast.DeadlockMember, n)})
		taken := make(map[[2]int]bool)
		for i, b := range g.Boxes {
			next := g.Boxes[(i+1)%len(g.Boxes)]
			dx, dy := max(next.X-b.X, b.X-next.X), max(next.Y-b.Y, b.Y-next.Y)
			adjacent := dx == boxWidth+gapX && dy == 0 || dx == 0 && dy == boxHeight+gapY
			inside := b.Left() >= 0 && b.Top() >= 0 && b.Left()+boxWidth <= g.Width && b.Top()+boxHeight <= g.Height
			if !adjacent || !inside || taken[[2]int{b.X, b.Y}] {
				t.Errorf("with %d members, box %d is misplaced: %+v", n, i, g.Boxes)
			}
			taken[[2]int{b.X, b.Y}] = true
		}
	}
}
