package redisstore

import (
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// answer is an error reply, known by how it begins.
type answer struct{ begins, remedy string }

// The answers after which nothing of a request has run. Inside a script they
// come before its first write or not at all.
var (
	temporary = []answer{
		{"LOADING ", "the server reads its data after a start: wait"},
		{"READONLY ", "the server is a replica: connect to its master"},
		{"MISCONF ", "the server cannot save its data: see its log, and free some disk space"},
		{"OOM ", "the server's memory is full: raise its maxmemory, or remove data"},
		{"NOREPLICAS ", "the server misses replicas: start them, or lower min-replicas-to-write"},
		{"BUSY ", "somebody's script runs too long: SCRIPT KILL ends it"},
		{"MASTERDOWN ", "the server is a replica without its master: connect to the master"},
		{"CLUSTERDOWN ", "a part of the cluster has no master: wait until a replica takes its place, or start its nodes"},
		{"TRYAGAIN ", "the cluster is moving the key: wait"},
		{"Script killed by user", "somebody used SCRIPT KILL while a script of ours ran"},
		{"ERR max number of clients reached", "close connections, or raise the server's maxclients"},
	}
	permanent = []answer{
		{"NOAUTH ", "the server wants a password: set " + passwordVariable + " or password_file"},
		{"WRONGPASS ", "check the user and the password"},
		{"NOPERM ", grant},
		{"ERR ACL failure in script", grant},
		{"The user executing the script can't ", grant},
		{"ERR unknown command", "Redis 6.2 or newer is needed, with EVAL allowed, and no Sentinel"},
		{"ERR This instance has cluster support disabled", "the server is no node of a Redis Cluster: write redis:// before its address"},
		{"ERR DB index is out of range", "name a database that the server has"},
		{"DENIED ", "the server is in protected mode: give it a password"},
		{"MOVED ", cluster},
		{"ASK ", cluster},
		{"CROSSSLOT ", cluster},
	}
	foreign = answer{"WRONGTYPE ", "another program uses the key: choose another name, or a prefix"}
)

const (
	grant   = "let the user have the commands, keys and channels that docs/stores/redis.md lists"
	cluster = "the server is a node of a Redis Cluster: write redis+cluster:// before its address, or give New a ClusterClient"
)

// classifyReply says what an error reply means.
func classifyReply(text string) error {
	// The arguments of a command that the server does not know may be a password.
	text, _, _ = strings.Cut(text, ", with args beginning with")
	words := text
	if i := strings.LastIndex(text, " script: "); inScript(text) && i >= 0 { // Redis 7 adds which it was, and where it stopped
		words = text[:i]
	}
	said := errors.New(strings.TrimRight(words, ". \r\n"))
	for _, a := range temporary {
		if a.is(text) {
			return fmt.Errorf("%w %w: %w: %s", driver.ErrRefused, driver.ErrTemporary, said, a.remedy)
		}
	}
	for _, a := range permanent {
		if a.is(text) {
			return explain(driver.ErrRefused, said, a.remedy)
		}
	}
	switch {
	case foreign.is(text):
		return explain(driver.ErrKind, said, foreign.remedy)
	case inScript(text): // it failed half way, which is a mistake in it
		return explain(driver.ErrUnknown, said, "")
	}
	return explain(driver.ErrRefused, said, "")
}

// is reports whether text begins like the answer, or quotes it as the end of a
// script. Redis before 7.0 quotes so whatever a command in the script said:
//
//	ERR Error running script (call to f_…): @user_script:7: @user_script: 7: -OOM command …
func (a answer) is(text string) bool {
	if begins := strings.HasPrefix(text, a.begins); begins || !inScript(text) {
		return begins
	}
	for _, before := range []string{"ERR ", ": ", ": -"} {
		if strings.Contains(text, before+strings.TrimPrefix(a.begins, "ERR ")) {
			return true
		}
	}
	return false
}

func inScript(text string) bool { return strings.Contains(text, "user_script") }
