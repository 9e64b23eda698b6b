package mongostore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testlock"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/conn"
)

func (b *backend) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	h, err := b.hello(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := b.Get(ctx, b.Key(kvstore.Locks, testlock.Name)); errors.Is(err, errNoMajority) {
		return storeutil.NoMajorityFindings("members", noMajority), nil
	}
	config := b.client.Config
	findings := []driver.Finding{checkConsistency(config.Weaker), checkMembers(h, config.Direct), b.checkCollection(ctx), b.checkWatch(ctx)}
	if h.members() > 1 || h.isRouter() {
		findings = append(findings, b.checkFailover(ctx))
	}
	return findings, nil
}

// checkFailover allows for a silent primary, for which its successor waits once more after the election.
func (b *backend) checkFailover(ctx context.Context) driver.Finding {
	settings := struct {
		Election  int64 `bson:"electionTimeoutMillis"`
		Heartbeat int64 `bson:"heartbeatTimeoutSecs"`
	}{10_000, 10}
	reply, err := b.client.ReadAdmin(ctx, bson.D{{Key: "replSetGetConfig", Value: 1}})
	if err == nil {
		err = reply.Lookup("config", "settings").Unmarshal(&settings)
	}
	outage := time.Duration(settings.Election)*time.Millisecond*6/5 + time.Duration(settings.Heartbeat)*time.Second
	return storeutil.FailoverFinding(outage, "electionTimeoutMillis and heartbeatTimeoutSecs", err == nil)
}

func checkConsistency(weaker []string) driver.Finding {
	f := driver.Finding{Check: "consistency", Severity: driver.Fine, Found: "locks use majority writes and read from the primary"}
	if len(weaker) > 0 {
		f.Severity = driver.Warning
		f.Found += ", although the URL asks for less with " + strings.Join(weaker, " and ")
		f.Risk = "The locks are safe. But if your program uses this URL for its data, a holder can miss what the previous holder wrote."
		f.Remedy = "Use w=majority and readPreference=primary for the data that locks protect, and remove the weaker settings."
	}
	return f
}

func checkMembers(h hello, direct bool) driver.Finding {
	members := h.members()
	f := driver.Finding{Check: "members", Severity: driver.Fine, Found: fmt.Sprintf("the replica set has %d members with data", members)}
	switch {
	case h.isRouter():
		f.Severity, f.Found = driver.Unchecked, "a router does not show the members of its shards"
	case members < 2:
		f.Found = "there is one server, so no failover"
	case direct:
		f.Severity, f.Found = driver.Warning, f.Found+", but the URL connects directly to one"
		f.Risk = "When another member becomes the primary, this client loses its locks and gets no new ones."
		f.Remedy = "List all members in the URL, and remove directConnection."
	case members-1 <= (members+len(h.Arbiters))/2:
		f.Severity = driver.Warning
		f.Risk = "While one of them is down, no write reaches a majority, so no lock can be acquired or renewed."
		f.Remedy = "Run at least three members with data, and no arbiter."
	}
	return f
}

// checkCollection looks for settings with which the server deletes documents.
func (b *backend) checkCollection(ctx context.Context) driver.Finding {
	f := driver.Finding{Check: "collection", Severity: driver.Fine, Found: "the collection is not capped and has no TTL index"}
	for _, cmd := range []bson.D{
		{{Key: "listCollections", Value: 1}, {Key: "filter", Value: bson.M{"name": b.collection}}},
		b.command("listIndexes", nil),
	} {
		var list []struct {
			Options struct{ Capped bool }
			Expiry  any `bson:"expireAfterSeconds"`
		}
		reply, err := b.client.Read(ctx, cmd)
		if err == nil {
			err = reply.Lookup("cursor", "firstBatch").Unmarshal(&list)
		}
		if err != nil {
			f.Severity, f.Found = driver.Unchecked, cmd[0].Key+" failed: "+err.Error()
		} else if len(list) == 0 {
			f.Found = "the first lock will create the collection"
			break
		}
		for _, entry := range list {
			if entry.Options.Capped || entry.Expiry != nil {
				f.Severity, f.Found = driver.Critical, "the collection is capped or has a TTL index"
				f.Risk = "MongoDB can delete the document of a held lock, which then gets a second holder."
				f.Remedy = "Drop the index, or move all clients to an ordinary collection. Holdfast deletes idle documents itself."
				return f
			}
		}
	}
	return f
}

func (b *backend) checkWatch(ctx context.Context) driver.Finding {
	f := driver.Finding{Check: "watch", Severity: driver.Fine, Found: "a change stream wakes waiters"}
	switch changes, err := b.client.Watch(ctx, bson.A{}, borrowedAwait); {
	case err == nil:
		conn.CloseStream(changes)
	case conn.Code(err) == conn.NoChangeStreams:
		f.Found = "waiters poll, because only a replica set has change streams"
	case errors.Is(err, driver.ErrUnavailable):
		f.Severity, f.Found = driver.Unchecked, "cannot check whether a change stream can be opened: "+err.Error()
	default:
		f.Severity, f.Found = driver.Warning, "no change stream can be opened: "+err.Error()
		f.Risk = "Waiters poll, so they notice a release later."
		f.Remedy = "Allow the action changeStream on the collection."
	}
	return f
}
