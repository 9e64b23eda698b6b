package mysqltest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// An installation is a server program and a data directory that it has initialized.
// Copying that directory is much faster than initializing another.
type installation struct {
	program   string
	mariaDB   bool
	emptyData string
}

var installed = servertest.Once(func(tb testing.TB) installation {
	program := servertest.Program(tb, "HOLDFAST_MYSQL_SERVER", "mariadbd", "/usr/sbin/mariadbd", "mysqld", "/usr/sbin/mysqld")
	version, err := exec.Command(program, "--no-defaults", "--version").Output()
	servertest.Check(tb, err)
	dir := servertest.Dir(tb)
	in := installation{program, bytes.Contains(version, []byte("MariaDB")), filepath.Join(dir, "data")}
	p := servertest.Process{Path: program, Args: append(in.args(dir), "--initialize-insecure", "--skip-log-bin"), Dir: dir}
	if in.mariaDB {
		program, err = filepath.EvalSymlinks(program)
		servertest.Check(tb, err)
		p.Path = filepath.Join(filepath.Dir(program), "..", "bin", "mariadb-install-db")
		// With --user, the script would change the owner of a system plugin's directory.
		p.Args = slices.DeleteFunc(in.args(dir), func(arg string) bool { return arg == asRoot })
		p.Args = append(p.Args, "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve", "--loose-debug-no-sync")
	}
	servertest.Check(tb, p.Run())
	// This file has MySQL's server UUID, which must differ between the copies.
	servertest.Check(tb, os.RemoveAll(filepath.Join(in.emptyData, "auto.cnf")))
	return in
})

const asRoot = "--user=root"

// args returns the arguments that initializing and serving have in common.
func (in installation) args(dir string) []string {
	args := []string{
		"--no-defaults", "--datadir=" + filepath.Join(dir, "data"), "--tmpdir=" + dir, "--innodb-buffer-pool-size=64M",
		"--innodb-use-native-aio=0", // the kernel limits AIO contexts across all processes
	}
	if os.Geteuid() == 0 {
		args = append(args, asRoot)
	}
	if in.mariaDB {
		return append(args, "--innodb-log-file-size=32M")
	}
	return args
}
