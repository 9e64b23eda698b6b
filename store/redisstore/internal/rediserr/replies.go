package rediserr

import (
	"errors"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// A knownReply is an error reply that is recognized by its prefix.
type knownReply struct {
	prefix string
	kind   error
	remedy remedy
}

// knownReplies lists the errors that mean that a request had no effect. Inside a script
// they can only occur before the first write.
var knownReplies = []knownReply{
	{"LOADING ", storeutil.ErrRefusedForNow, remedy{text: "wait until the server has loaded its data"}},
	{"READONLY ", storeutil.ErrRefusedForNow, remedy{text: "connect to its master"}},
	{"MISCONF ", storeutil.ErrRefusedAsFull, remedy{text: "check the server's log and disk space"}},
	{"OOM ", storeutil.ErrRefusedAsFull, remedy{text: "raise the server's maxmemory"}},
	{"NOREPLICAS ", storeutil.ErrRefusedForNow, remedy{text: "start the replicas that min-replicas-to-write requires"}},
	{"BUSY ", storeutil.ErrRefusedForNow, remedy{text: "stop the running script with SCRIPT KILL"}},
	{"MASTERDOWN ", storeutil.ErrRefusedForNow, remedy{text: "connect to the master"}},
	{"CLUSTERDOWN ", storeutil.ErrRefusedForNow, remedy{text: "start the missing nodes"}},
	{"TRYAGAIN ", storeutil.ErrRefusedForNow, remedy{text: "wait until the cluster has moved the key"}},
	{"Script killed by user", storeutil.ErrRefusedForNow, remedy{}},
	{"ERR max number of clients reached", lockerr.Matching(storeutil.ErrRefusedForNow, lockerr.ErrConnectionLimit), remedy{text: "raise the server's maxclients"}},

	{"NOAUTH ", driver.ErrRefused, remedy{"set HOLDFAST_REDIS_PASSWORD or password_file", "set the Redis client's Password"}},
	{"WRONGPASS ", driver.ErrRefused, remedy{text: "check the user and the password"}},
	{"NOPERM ", driver.ErrRefused, aclRemedy},
	{"ERR ACL failure in script", driver.ErrRefused, aclRemedy},
	{"The user executing the script can't ", driver.ErrRefused, aclRemedy},
	{"ERR unknown command", driver.ErrRefused, commandRemedy},
	{"ERR This instance has cluster support disabled", driver.ErrRefused, remedy{"use redis:// with one address for a standalone server", "use a redis.Client for a standalone server"}},
	{"ERR DB index is out of range", driver.ErrRefused, remedy{text: "choose a database that the server has"}},
	{"DENIED ", driver.ErrRefused, remedy{text: "set a password on the server"}},
	{"MOVED ", driver.ErrRefused, clusterRemedy},
	{"ASK ", driver.ErrRefused, clusterRemedy},
	{"CROSSSLOT ", driver.ErrRefused, slotRemedy},

	// Replies of Envoy and of Alibaba Cloud's proxy.
	{"no upstream host", storeutil.ErrRefusedForNow, upstreamRemedy},
	{"unsupported command", driver.ErrRefused, commandRemedy},
	{"ERR eval/evalsha command keys must", driver.ErrRefused, slotRemedy},
	{"ERR bad lua script for redis cluster", driver.ErrRefused, remedy{text: "set the instance's parameter script_check_enable=0"}},

	{"WRONGTYPE ", driver.ErrKind, remedy{text: "choose another name"}},
}

// uncertainReplies lists the errors after which a request may have had an effect.
var uncertainReplies = []knownReply{
	// Envoy has sent the request on and has no usable reply.
	{"upstream failure", driver.ErrUnknown, upstreamRemedy},
	{"upstream protocol error", driver.ErrUnknown, upstreamRemedy},
	// Neither Redis nor Valkey names the command.
	{"Unknown Redis command called from", driver.ErrUnknown, doctorRemedy},
	{"Unknown command called from", driver.ErrUnknown, doctorRemedy},
}

var (
	commandRemedy  = remedy{text: "check that the server has not renamed the command, and is not a sentinel or a proxy that lacks it"}
	doctorRemedy   = remedy{"run holdfast doctor to find the missing command", "call Client.Diagnose to find the missing command"}
	slotRemedy     = remedy{"give all clients a prefix with a hash tag, such as {app}:", "give all clients a Prefix with a hash tag, such as {app}:"}
	upstreamRemedy = remedy{text: "check the servers behind the proxy"}
	aclRemedy      = remedy{text: "grant the user the permissions listed in docs/stores/redis.md"}
	clusterRemedy  = remedy{"use redis+cluster:// for a Redis Cluster node", "use a redis.ClusterClient for a Redis Cluster node"}
)

// classifyReply converts the text of an error reply to a driver error.
func classifyReply(text string, src Source) error {
	text = stripArgs(text)
	message := text
	if fromScript(text) { // Redis 7 appends the SHA and line
		message, _, _ = strings.CutLast(text, " script: ")
	}
	cause := errors.New(strings.TrimRight(message, ". \r\n"))
	for _, r := range slices.Concat(knownReplies, uncertainReplies) {
		if r.matches(text) {
			return src.wrap(r.kind, cause, r.remedy)
		}
	}
	if fromScript(text) { // a bug in the script, which may already have written
		return src.wrap(driver.ErrUnknown, cause, remedy{})
	}
	return src.wrap(driver.ErrRefused, cause, remedy{})
}

// stripArgs removes the arguments that Redis echoes for an unknown command. They can
// include a password.
func stripArgs(text string) string {
	text, _, _ = strings.Cut(text, ", with args beginning with")
	return text
}

// matches reports whether text starts with the prefix, to which some servers add ERR, or
// is a script error that quotes it. Before version 7, Redis quotes the error of a command
// in a script like this:
//
//	ERR Error running script (call to f_…): @user_script:7: @user_script: 7: -OOM command …
func (r knownReply) matches(text string) bool {
	if ok := strings.HasPrefix(text, r.prefix) || strings.HasPrefix(text, "ERR "+r.prefix); ok || !fromScript(text) {
		return ok
	}
	for _, before := range []string{"ERR ", ": ", ": -"} {
		if strings.Contains(text, before+strings.TrimPrefix(r.prefix, "ERR ")) {
			return true
		}
	}
	return false
}

func fromScript(text string) bool { return strings.Contains(text, "user_script") }
