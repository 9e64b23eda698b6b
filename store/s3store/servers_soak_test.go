//go:build soak

package s3store

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/kvtest"
	"github.com/holdfast-go/holdfast/store/s3store/s3test"
)

var seaweedFS = servertest.Once(func(tb testing.TB) *s3test.Server { return s3test.Start(tb, s3test.Options{SeaweedFS: true}) })

var ceph = servertest.Once(func(tb testing.TB) *s3test.Server { return s3test.Start(tb, s3test.Options{Ceph: true}) })

func onEachServer(t *testing.T, test func(*testing.T, *s3test.Server)) {
	t.Run("MinIO", func(t *testing.T) { test(t, s3test.Shared(t)) })
	t.Run("SeaweedFS", func(t *testing.T) { test(t, seaweedFS(t)) })
	t.Run("Ceph", func(t *testing.T) { test(t, ceph(t)) })
}

func TestConformance(t *testing.T) {
	onEachServer(t, func(t *testing.T, s *s3test.Server) {
		kvtest.Run(t, kvtest.Harness{Place: func(tb testing.TB) func() kvstore.Backend {
			url := s.URL(tb)
			return func() kvstore.Backend { return backendAt(tb, url) }
		}})
	})
}

func TestConformanceWithAmazonsHabits(t *testing.T) {
	s := s3test.Shared(t)
	proxy := s3test.LikeAmazon(t, s.Addr(), 50)
	kvtest.Run(t, kvtest.Harness{Place: func(tb testing.TB) func() kvstore.Backend {
		url := strings.Replace(s.URL(tb), s.Addr(), proxy, 1) + "&sse_kms_key_id=" + s3test.KMSKey
		return func() kvstore.Backend { return backendAt(tb, url) }
	}})
}

func TestServersRefusalsAreExplained(t *testing.T) {
	refuses := func(t *testing.T, s *s3test.Server, old, new, want string) {
		_, err := tryOpen(t, strings.Replace(s.URL(t), old, new, 1))
		wantError(t, err, holdfast.ErrRefused, want)
	}
	onEachServer(t, func(t *testing.T, s *s3test.Server) {
		refuses(t, s, "@", "x@", "secret key is wrong")
		refuses(t, s, s3test.User, "nobody", "does not know the access key")
		refuses(t, s, s3test.Bucket, "missing", "bucket missing does not exist")
	})
	refuses(t, s3test.Shared(t), s3test.Region, "eu-west-1", "set region="+s3test.Region)
}

func TestReadOnlyUserCanInspect(t *testing.T) {
	url := seaweedFS(t).URL(t)
	lease, err := open(t, url).Mutex("a", nil).TryLock(t.Context())
	must(t, err)
	defer lease.Unlock()
	reader := open(t, strings.Replace(url, s3test.User, s3test.Reader, 1))
	_, err = reader.Holder(t.Context(), "a")
	must(t, err)
	wantError(t, cycle(t, reader, "b"), holdfast.ErrRefused, "s3:PutObject")
}

func TestManyNewClientsShareTheScratchObjects(t *testing.T) {
	onEachServer(t, func(t *testing.T, s *s3test.Server) {
		url := s.URL(t)
		errs := make([]error, 200)
		var wg sync.WaitGroup
		for i := range errs {
			b := backendAt(t, url)
			wg.Go(func() { _, errs[i] = create(t, b, fmt.Sprint(i)) })
		}
		wg.Wait()
		must(t, cmp.Or(errs...))
		list := s.Do(t, "GET", s3test.Bucket+"?list-type=2&prefix="+backendAt(t, url).prefix, "")
		if n := strings.Count(list, "<Key>") - strings.Count(list, "/absent.json") - strings.Count(list, "/update-"); n != len(errs)+1 {
			t.Errorf("%d records take %d objects", len(errs), n)
		}
	})
}

func TestListPagesUnderAnOddPrefix(t *testing.T) {
	onEachServer(t, func(t *testing.T, s *s3test.Server) {
		url := strings.Replace(s.URL(t), "?", "/a%20b+c=%25%3F锁?", 1)
		b := backendAt(t, url)
		_, err := create(t, backendAt(t, strings.Replace(url, "?", "/locks?", 1)), "nested")
		must(t, err)
		left := map[string]string{}
		for i := range 510 {
			item, err := create(t, b, fmt.Sprint("a/", i))
			must(t, err)
			left[item.Key] = item.Version
		}
		var page kvstore.Page
		for range 2 {
			page, err = b.List(t.Context(), kvstore.Locks, page.Next)
			must(t, err)
			for _, item := range page.Items {
				if item.Version != left[item.Key] {
					t.Fatalf("unexpected item %+v", item)
				}
				delete(left, item.Key)
			}
		}
		if len(left) > 0 || page.Next != "" {
			t.Errorf("%d records are missing, and the cursor is %q", len(left), page.Next)
		}
	})
}

func TestRecordsAreDeletedOnSeaweedFSButNotOnMinIO(t *testing.T) {
	for s, want := range map[*s3test.Server]error{seaweedFS(t): nil, s3test.Shared(t): errors.ErrUnsupported} {
		b := backendAt(t, s.URL(t))
		item, err := create(t, b, "a")
		must(t, err)
		if err := b.Delete(t.Context(), item); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestDoctorReadsTheBucketsSettings(t *testing.T) {
	t.Parallel() // It mostly waits for SeaweedFS.
	onEachServer(t, func(t *testing.T, s *s3test.Server) {
		bucket := strings.ReplaceAll(servertest.Name(), "_", "-")
		s.Do(t, "PUT", bucket, "")
		url := strings.Replace(s.URL(t), s3test.Bucket, bucket, 1)
		b := backendAt(t, url)
		wantFindings(t, b, "")
		s.Do(t, "PUT", bucket+"?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
		s.Do(t, "PUT", bucket+"?lifecycle", "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>"+b.prefix+
			"</Prefix></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>")
		want := "lifecycle=critical versioning=warning"
		if strings.HasSuffix(t.Name(), "Ceph") { // Version 16 compares conditions with the new, empty version.
			want = "conditions=critical atomicity=unchecked " + want
		}
		wantFindings(t, backendAt(t, url), want)
	})
}

func TestHoldSurvivesACrashOfTheServer(t *testing.T) {
	t.Parallel() // It mostly waits for SeaweedFS.
	for name, seaweed := range map[string]bool{"MinIO": false, "SeaweedFS": true} {
		t.Run(name, func(t *testing.T) {
			s := s3test.Start(t, s3test.Options{SeaweedFS: seaweed})
			url := s.URL(t)
			lease, err := open(t, url).Mutex("a", &holdfast.MutexOptions{TTL: time.Hour}).TryLock(t.Context())
			must(t, err)
			s.Restart()
			wantError(t, cycle(t, open(t, url), "a"), holdfast.ErrHeld, "")
			must(t, lease.Unlock())
		})
	}
}
