package dial

import (
	"bufio"
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// greet sends HELLO, which needs no permission, and reports whether go-redis can take over the
// connection. Most error replies allow that, because they show that a server is running.
func (d *Dialer) greet(conn net.Conn) bool {
	args := []string{"hello", "2"}
	if d.Login != nil {
		if user, password := d.Login(); password != "" {
			args = append(args, "auth", cmp.Or(user, "default"), password)
		}
	}
	request := fmt.Appendf(nil, "*%d\r\n", len(args))
	for _, arg := range args {
		request = fmt.Appendf(request, "$%d\r\n%s\r\n", len(arg), arg)
	}
	if _, err := conn.Write(request); err != nil {
		return false
	}
	lines, ok := readReply(bufio.NewReader(conn))
	if !ok || strings.HasPrefix(lines[0], "-DENIED") || strings.HasPrefix(lines[0], "-ERR max number of clients") {
		return false // The server closes the connection.
	}
	role := slices.Index(lines, "role") + 2 // after the length of its value
	return d.Login == nil || role < 2 || role >= len(lines) || lines[role] != "replica"
}

// readReply returns the lines of one short RESP2 reply whose strings have no line breaks.
func readReply(r *bufio.Reader) (lines []string, ok bool) {
	for missing := 1; missing > 0; missing-- {
		raw, err := r.ReadSlice('\n')
		line := strings.TrimSpace(string(raw))
		if err != nil || line == "" || len(lines) > 1000 {
			return nil, false
		}
		lines = append(lines, line)
		switch n, _ := strconv.Atoi(line[1:]); {
		case line[0] == '*':
			missing += max(n, 0)
		case line[0] == '$' && n >= 0:
			if raw, err = r.ReadSlice('\n'); err != nil {
				return nil, false
			}
			lines = append(lines, strings.TrimSpace(string(raw)))
		case !strings.Contains("$+-:", line[:1]):
			return nil, false
		}
	}
	return lines, r.Buffered() == 0
}
