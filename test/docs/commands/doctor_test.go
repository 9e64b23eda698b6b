//go:build unix

package commands

import "testing"

func TestDoctorGuide(t *testing.T) {
	p := openPage(t, "guides/doctor.md")
	p.redis("redis.example", "--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru", "--appendonly", "yes")
	p.varies(`(?:\d+ (?:warnings?|unchecked), )*\d+ fine`) // the other checks depend on the machine
	p.run()
}
