package redisstore

import (
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// kinds returns the store's kinds other than Mutex, and what to do about the missing ones.
func (s *Store) kinds() (kinds []driver.Kind, hint string) {
	switch {
	case s.source == rediserr.FromQuorumURL:
		return nil, "use one server, Sentinel or a cluster"
	case s.options.Layout != HashLayout:
		return []driver.Kind{driver.Permit}, "use " + optLayout.setting(s.source, HashLayout)
	}
	return []driver.Kind{driver.Read, driver.Write, driver.Permit}, ""
}

// sharedScripts returns the scripts for holds of kind k, or nil if those of the mutex apply.
// The string layout has no read-write locks, and the mutex's scripts find no such hold.
func (s *Store) sharedScripts(k driver.Kind) *script.Shared {
	switch {
	case k == driver.Permit:
		return &s.scripts.Semaphore
	case (k == driver.Read || k == driver.Write) && s.options.Layout == HashLayout:
		return &s.scripts.ReadWrite
	}
	return nil
}

// acquireCode returns the code in batch.lua of an acquire that is not for a mutex.
func acquireCode(r driver.Request) string {
	switch r.Kind {
	case driver.Read:
		return "R"
	case driver.Write:
		return "W"
	}
	return "P" + strconv.Itoa(r.Permits) + "/" + strconv.Itoa(r.Capacity)
}

// releaseCode is like acquireCode, but for a release.
func releaseCode(k driver.Kind) string {
	if k == driver.Permit {
		return "V"
	}
	return "U"
}

// contentKind returns the kind of lock for a content code, or 0, and whether Redisson may hold
// it as a read-write lock. Scripts use these codes for keys that hold something other than
// they expect; see lua/lib/hash.lua in package script.
func contentKind(content string) (kind driver.Kind, redisson bool) {
	switch mode, own := strings.CutPrefix(content, "own-"); mode {
	case "mutex":
		return driver.Mutex, false
	case "read":
		return driver.Read, !own
	case "write":
		return driver.Write, !own
	case "permit":
		return driver.Permit, false
	}
	return 0, false
}
