package integration_test

import (
	"crypto/rand"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// In these commands, @k is the fenced key and @o another one.
var (
	withOtherKeys = []string{
		"RENAME @k @o", "rename @k @o", "RENAMENX @k @o", "COPY @k @o", "COPY @k @k DB 1", "MOVE @k 1",
		"DEL @k @o", "DEL @k @k @o", "UNLINK @k @o", "EXISTS @k @o", "MGET @k @o", "MSET @k 1 @o 2", "MSETNX @k 1 @o 2",
		"LMOVE @k @o LEFT LEFT", "RPOPLPUSH @k @o", "BLPOP @k @o 1", "SMOVE @k @o m", "SUNIONSTORE @k @o", "PFMERGE @k @o",
		"ZUNIONSTORE @k 1 @o", "ZINTERSTORE @k 2 @k @o", "ZRANGESTORE @k @o 0 1",
		"SORT @k STORE @o", "SORT @k store @k STORE @o", "SORT @k BY @o*", "SORT @k LIMIT 0 1 GET # get @o*->f", "SORT_RO @k GET *",
		"GEORADIUS @k 0 0 1 km STORE @o", "GEORADIUSBYMEMBER @k get 1 km STOREDIST @o",
		"JSON.MGET @k @o $", "JSON.MSET @k $ 1 @o $ 2", "TS.MADD @k 1 1 @o 1 1", "TS.CREATERULE @k @o", "CMS.MERGE @k 1 @o",
		"FT.DROPINDEX @k DD", "MIGRATE @k 1 @k 0 1",
		"BITOP NOT @o @k", "XGROUP CREATE @o g $ MKSTREAM", "OBJECT ENCODING @o", "ZUNION 1 @o", "XREAD STREAMS @o 0",
		"FLUSHDB ASYNC", "FLUSHALL ASYNC", "SWAPDB 0 1", "SELECT 1", "KEYS *", "SCAN 0", "UNKNOWN @k",
	}
	withOneKey = []string{
		"SET @k @o", "get @k", "DEL @k", "DEL @k @k", "UNLINK @k", "EXISTS @k", "MGET @k", "MSET @k @o", "MSET @k 1 @k 2",
		"RPOPLPUSH @k @k", "LMOVE @k @k LEFT RIGHT", "BLPOP @k 1", "SMOVE @k @k @o", "PFCOUNT @k", "ZUNIONSTORE @k 1 @k WEIGHTS 2",
		"SORT @k", "SORT @k BY nosort GET # LIMIT 0 1 STORE @k", "SORT @k BY store ALPHA",
		"GEORADIUS @k 0 0 1 km", "GEORADIUS @k 0 0 1 km STORE @k", "GEORADIUSBYMEMBER @k store 1 km",
		"JSON.GET @k $", "JSON.MGET @k $", "JSON.MSET @k a 1 @k b 2", "BF.ADD @k @o", "TS.MADD @k 1 1", "FT.SUGLEN @k",
		"PUBLISH @k @o",
	}
)

// doLine fences a command of the lists above. Both keys start with stem.
func doLine(t *testing.T, rdb redis.UniversalClient, stem, line string) error {
	words := strings.Fields(strings.ReplaceAll(line, "@", stem))
	return redisfence.Do(t.Context(), rdb, token(1), words[0], words[1], words[2:]).Err()
}

var refusedByServer = regexp.MustCompile(`Unknown|not allowed from script|option of SORT denied`)

// mayRun reports whether err is nil, or only says that this server lacks or forbids the command.
func mayRun(err error) bool {
	if err == nil || errors.Is(err, redis.Nil) {
		return true
	}
	return !errors.Is(err, holdfast.ErrInvalid) && refusedByServer.MatchString(err.Error())
}

func TestRedisCommandUsesNoKeyButTheFencedOne(t *testing.T) {
	eachRedis(t, func(t *testing.T, rdb redis.UniversalClient) {
		ctx, stem := t.Context(), "stock:{"+rand.Text()+"}"
		want(t, rdb.Set(ctx, stem+"k", "draft", 0).Err(), nil)
		want(t, rdb.Set(ctx, stem+"o", "page", 0).Err(), nil)
		for _, line := range withOtherKeys {
			if err := doLine(t, rdb, stem, line); !errors.Is(err, holdfast.ErrInvalid) {
				t.Errorf("%s: got error %v, want ErrInvalid", line, err)
			}
		}
		equal(t, "the fenced key", rdb.Get(ctx, stem+"k").Val(), "draft")
		equal(t, "the other key", rdb.Get(ctx, stem+"o").Val(), "page")
		equal(t, "the number of token hashes", rdb.Exists(ctx, stem+"k:hf:fence").Val(), 0)
		want(t, redisfence.RDo(ctx, rdb, token(1), "MGET", stem+"k", stem+"o").Err(), holdfast.ErrInvalid)
		for _, line := range withOneKey {
			if err := doLine(t, rdb, "stock:{"+rand.Text()+"}", line); !mayRun(err) {
				t.Errorf("%s: %v", line, err)
			}
		}
	})
}

func redisAs(t *testing.T, server *redistest.Server, user string) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), Username: user, Password: "any", ReadTimeout: -1})
	t.Cleanup(func() { rdb.Close() })
	return rdb
}

// rulesOfTheGuide returns the ACL rules that the guide adds for the guard.
func rulesOfTheGuide(t *testing.T) string {
	rules := regexp.MustCompile("`('~\\{stock:.*?)`").FindSubmatch(must(os.ReadFile("../../docs/guides/fencing.md")))
	if rules == nil {
		t.Fatal("the guide has no ACL rules")
	}
	return strings.ReplaceAll(string(rules[1]), "'", "")
}

func TestRedisCommandWithOneKeyNeedsNoFurtherPermission(t *testing.T) {
	rules := " on nopass ~stock:* +@read +@write +publish " + rulesOfTheGuide(t)
	if redistest.AtLeast(6, 2) {
		rules += " allchannels"
	}
	server := redistest.Start(t, redistest.Spec{
		ACL: []string{"narrow" + rules, "asking" + rules + " +command|getkeys"},
		// These stand for the commands of a module.
		Args: []string{
			"--rename-command", "SETEX", "JSON.SET",
			"--rename-command", "APPEND", "FUTURE.APPEND",
			"--rename-command", "SDIFFSTORE", "FUTURE.STORE",
		},
	})
	narrow, asking := redisAs(t, server, "narrow"), redisAs(t, server, "asking")
	want(t, doLine(t, narrow, "stock:", "JSON.SET @k 100 v"), nil)
	for _, line := range withOneKey {
		if err := doLine(t, narrow, "stock:"+rand.Text(), line); !mayRun(err) {
			t.Errorf("%s: %v", line, err)
		}
	}

	// Only the server knows the keys of any other command.
	err := doLine(t, narrow, "stock:", "FUTURE.STORE @k @o")
	want(t, err, holdfast.ErrInvalid)
	wantText(t, err, "allow +command|getkeys")
	want(t, doLine(t, asking, "stock:", "FUTURE.APPEND @k @o"), nil)
	wantText(t, doLine(t, asking, "stock:", "FUTURE.STORE @k @o"), "a key that is not fenced")
	want(t, doLine(t, asking, "stock:", "FUTURE.STORE @set @set"), nil)
}

// The server's own table of commands is the reference for plain.txt and keys.lua.
func TestRedisGuardKnowsTheKeysOfEachCommand(t *testing.T) {
	server := redistest.Start(t, redistest.Spec{ACL: []string{"narrow on nopass ~* +@all -command"}})
	narrow := redisAs(t, server, "narrow")
	plain := strings.Fields(string(must(os.ReadFile("../redisfence/plain.txt"))))
	for _, c := range must(redisAs(t, server, "default").Command(t.Context()).Result()) {
		name := strings.ToUpper(c.Name)
		if slices.Contains(c.Flags, "noscript") || name == "PUBLISH" {
			continue
		}
		hasOneKey := c.FirstKeyPos == 1 && c.LastKeyPos == 1 && !slices.Contains(c.Flags, "movablekeys")
		if name == "MOVE" || name == "CLUSTERSCAN" {
			hasOneKey = false
		}
		equal(t, name+" is in plain.txt", slices.Contains(plain, name), hasOneKey)
		if c.FirstKeyPos == 1 && c.LastKeyPos != 1 {
			err := doLine(t, narrow, "", name+" @k @o @o @o")
			wantText(t, err, name+" would use a key that is not fenced")
		}
	}
}

func TestRedisGuardsRefuseALeaseThatHasEnded(t *testing.T) {
	script := redisfence.NewScript("return redis.call('EXISTS', KEYS[1])")
	eachRedis(t, func(t *testing.T, rdb redis.UniversalClient) {
		ctx, key := t.Context(), rand.Text()
		locks := must(memstore.New(nil, nil))
		defer locks.Close(ctx)
		lease := must(locks.Mutex("a", nil).Lock(ctx))
		must(lease.Detach(ctx))
		for _, l := range []fence.Lease{lease, fence.WithEpoch(lease, 1)} {
			want(t, redisfence.Do(ctx, rdb, l, "SET", key, 1).Err(), holdfast.ErrNotHeld)
			want(t, redisfence.Do(ctx, rdb, l, "DEL", key).Err(), holdfast.ErrNotHeld)
			want(t, redisfence.RDo(ctx, rdb, l, "GET", key).Err(), holdfast.ErrNotHeld)
			want(t, script.Run(ctx, rdb, l, []string{key}).Err(), holdfast.ErrNotHeld)
			want(t, script.RRun(ctx, rdb, l, []string{key}).Err(), holdfast.ErrNotHeld)
		}
		equal(t, "the number of keys", rdb.Exists(ctx, key, "{"+key+"}:hf:fence").Val(), 0)
		want(t, redisfence.Do(ctx, rdb, fence.Token("a", lease.Token()), "SET", key, 1).Err(), nil)
	})
}
