package contestants

import (
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// Redisson is the library whose worker is written in Java.
const Redisson = "Redisson"

var (
	//go:embed redisson/pom.xml
	redissonPOM string
	//go:embed redisson/Worker.java
	redissonWorker string
)

// RedissonCommand returns the command line of the Java worker, which it builds in the
// user's cache directory. The JVM has its default compilers, collector and heap.
var RedissonCommand = sync.OnceValues(func() ([]string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cache, "holdfast-bench", fmt.Sprintf("%.8x", sha256.Sum256([]byte(redissonPOM+redissonWorker))))
	if _, err := os.Stat(filepath.Join(dir, "built")); err != nil {
		if err := buildRedisson(dir); err != nil {
			return nil, fmt.Errorf("build the Java worker: %w; install JDK 25 and Maven, or pass -without Redisson", err)
		}
	}
	return []string{"java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", dir + "/target/classes:" + dir + "/target/dependency/*", "Worker"}, nil
})

func buildRedisson(dir string) error {
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644) }
	if err := errors.Join(os.MkdirAll(dir, 0o755), write("pom.xml", redissonPOM), write("Worker.java", redissonWorker)); err != nil {
		return err
	}
	cmd := exec.Command("mvn", "-q", "-B", "compile")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, os.Stderr, os.Stderr
	if err := cmd.Run(); err != nil {
		return err
	}
	return write("built", "")
}

// RedissonVersion returns the versions of Redisson and Java.
func RedissonVersion() string {
	_, dependency, _ := strings.Cut(redissonPOM, "org.redisson")
	java, _ := exec.Command("java", "--version").Output() // a missing JVM has failed its trials
	return fmt.Sprintf("Redisson %s on Java %s", VersionIn(dependency), VersionIn(string(java)))
}
