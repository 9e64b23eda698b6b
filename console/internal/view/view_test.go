package view

import (
	"html"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/driver"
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

func TestDoctorQuotesOnlyLinesForRedisCLI(t *testing.T) {
	finding := holdfast.Finding{Severity: holdfast.Warning, Settings: []driver.Setting{
		{Where: "redis-cli", Line: "ACL SETUSER app +info +cluster|info"},
		{Where: "redis.conf", Line: `rename-command FLUSHALL ""`},
	}}
	content := snapshot.Result[[]holdfast.Finding]{Value: []holdfast.Finding{finding}}
	page, err := Render(Page{Template: "doctor", Content: content})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"ACL SETUSER app +info '+cluster|info'", `rename-command FLUSHALL ""`} {
		if !strings.Contains(html.UnescapeString(string(page)), want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}
