//go:build soak && unix

package commands

import "testing"

func TestExit76AfterAPause(t *testing.T) {
	t.Parallel()
	p := openStuckLockGuide(t)
	p.hold("holdfast run --ttl 3s backup -- ./backup.sh")
	p.wantLoss("kill -STOP $!; sleep 4; kill -CONT $!; wait $!", "paused or stalled")
}

func TestExit76AfterAnOutage(t *testing.T) {
	t.Parallel()
	p := openStuckLockGuide(t)
	p.hold("holdfast run --ttl 3s backup -- ./backup.sh")
	p.wantLoss("redis-cli SHUTDOWN NOSAVE; wait $!", "the last renewal failed")
}
