//go:build soak

package mongotest

import (
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestRestartKeepsDataAndUsers(t *testing.T) {
	s := Start(t, Options{TLS: true, Password: "secret"})
	_, err := s.Client(t).Database("d").Collection("c").InsertOne(t.Context(), bson.M{})
	servertest.Check(t, err)
	s.Restart()
	servertest.Check(t, s.Client(t).Database("d").Collection("c").FindOne(t.Context(), bson.M{}).Err())
	if _, err := s.runAnonymously(command("find", "c", nil)); err == nil {
		t.Error("the server accepts a client without a password")
	}
}

func TestIsolatedPrimaryMissesWritesUntilHealed(t *testing.T) {
	e := StartEnsemble(t, Options{})
	former := e.Leader()
	e.Isolate(former)
	_, err := e.Leader().Client(t).Database("d").Collection("c").InsertOne(t.Context(), bson.M{})
	servertest.Check(t, err)
	stale := former.Client(t).Database("d").Collection("c")
	arrived := func() bool { return stale.FindOne(t.Context(), bson.M{}).Err() == nil }
	if arrived() {
		t.Error("the write reached the isolated server")
	}
	e.Heal()
	if e.Wait(); !arrived() {
		t.Error("Wait returned before the healed server had the write")
	}
}
