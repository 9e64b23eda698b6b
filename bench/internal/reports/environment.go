package reports

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// environment describes the commands, the hardware and the versions.
func (r Report) environment() string {
	machine := fmt.Sprintf("%d × %s, %s %s", runtime.NumCPU(), cpuModel(), runtime.GOOS, contestants.VersionIn(workloads.FirstLine("/proc/sys/kernel/osrelease")))
	if d, err := syncTime(os.TempDir()); err == nil {
		machine += fmt.Sprintf(", %.0f µs for a synced write", workloads.Micros(d))
	}
	var loads []float64
	ran := map[string]bool{}
	for _, x := range r.Rows {
		loads, ran[x.Contestant] = append(loads, x.Load), true
	}
	versions := slices.Concat([]string{runtime.Version()}, r.Servers, moduleVersions(ran))
	if ran[contestants.Redisson] {
		versions = append(versions, contestants.RedissonVersion())
	}
	return fmt.Sprintf("Measured %s. Machine: %s. Load average, the run included: %s.\n\nVersions: %s.\n",
		strings.Join(r.Runs, ", and "), machine, summary(loads), strings.Join(versions, ", "))
}

// DescribeRun gives the time of a run, and the flags that affect its figures.
func DescribeRun(began time.Time, flags []string) string {
	return fmt.Sprintf("%s to %s UTC with `%s`", began.UTC().Format("2006-01-02 15:04"), time.Now().UTC().Format("15:04"),
		strings.Join(append([]string{"go run ."}, flags...), " "))
}

func cpuModel() string {
	info, _ := os.ReadFile("/proc/cpuinfo")
	_, rest, _ := strings.Cut(string(info), "model name\t: ")
	model, _, _ := strings.Cut(rest, "\n")
	if model == "" {
		return runtime.GOARCH
	}
	return model
}

// modules names a contestant that uses each module.
var modules = map[string]string{
	"github.com/bsm/redislock":         "redislock",
	"github.com/go-redsync/redsync/v4": "redsync",
	"github.com/go-sql-driver/mysql":   "bare MySQL",
	"github.com/go-zookeeper/zk":       "zk.Lock",
	"github.com/jackc/pgx/v5":          "bare PostgreSQL",
	"github.com/redis/go-redis/v9":     "Holdfast",
	"github.com/redis/rueidis":         "rueidislock",
	"go.etcd.io/etcd/client/v3":        "concurrency.Mutex",
}

func moduleVersions(contestants map[string]bool) (all []string) {
	build, _ := debug.ReadBuildInfo()
	for _, m := range build.Deps {
		if contestants[modules[m.Path]] {
			all = append(all, strings.TrimPrefix(m.Path, "github.com/")+" "+m.Version)
		}
	}
	return all
}
