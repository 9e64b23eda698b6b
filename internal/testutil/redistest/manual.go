package redistest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var (
	// aclBlock matches a block of the manual that follows a comment such as <!-- acl: cluster -->.
	aclBlock   = regexp.MustCompile("(?s)<!-- acl: ([a-z0-9 -]+) -->\n+```sh\n(.*?)\n```")
	aclCommand = regexp.MustCompile(`^redis-cli (-p 26379 )?ACL SETUSER (\w+) (.*)$`)
)

// An ACLBlock is a code block of the manual with one command "redis-cli ACL SETUSER".
type ACLBlock struct {
	Name     string   // from the comment above the block
	Text     string   // as a reader would paste it
	Sentinel bool     // the command goes to a sentinel
	User     string   // the user that it creates or changes
	Rules    []string // the words after the user, without their quotes
}

// ACLBlocks returns the blocks of the page in a file. Each "ACL SETUSER" of the page must be in one.
func ACLBlocks(tb testing.TB, file string) (blocks []ACLBlock) {
	tb.Helper()
	page, err := os.ReadFile(file)
	servertest.Check(tb, err)
	for _, block := range aclBlock.FindAllStringSubmatch(string(page), -1) {
		m := aclCommand.FindStringSubmatch(strings.NewReplacer("\\\n", " ", "'", "").Replace(block[2]))
		if m == nil {
			tb.Fatalf("%s: the block %q is not one command ACL SETUSER", file, block[1])
		}
		blocks = append(blocks, ACLBlock{Name: block[1], Text: block[2], Sentinel: m[1] != "", User: m[2], Rules: strings.Fields(m[3])})
	}
	if n := strings.Count(string(page), "ACL SETUSER "); n == 0 || n != len(blocks) {
		tb.Fatalf("%s has %d commands ACL SETUSER, and %d blocks with a comment <!-- acl: NAME -->", file, n, len(blocks))
	}
	return blocks
}

// Permissions returns the commands, keys and channels that the named block of a page grants.
func Permissions(tb testing.TB, file, name string) []string {
	tb.Helper()
	for _, block := range ACLBlocks(tb, file) {
		if block.Name == name {
			return slices.DeleteFunc(block.Rules, func(rule string) bool {
				return slices.Contains([]string{"reset", "resetchannels", "on", ">PASSWORD"}, rule)
			})
		}
	}
	tb.Fatalf("%s has no block after <!-- acl: %s -->", file, name)
	return nil
}
