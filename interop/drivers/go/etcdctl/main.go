// Command etcdctl is the interop driver for "etcdctl lock". It runs one process for
// each hold, and leaves their output in its working directory.
package main

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
)

func main() {
	timeout, err := strconv.Atoi(os.Args[3])
	if err != nil {
		panic(err)
	}
	serve.Run(serve.Library{Name: "etcdctl lock", Open: func(name string) serve.Lock {
		dir, err := os.MkdirTemp(".", "")
		if err != nil {
			panic(err)
		}
		name = os.Args[2] + name
		p := &servertest.Process{
			Path: "etcdctl", Dir: dir, Env: []string{"ETCDCTL_API=3"},
			Args: []string{"--endpoints", os.Args[1], "lock", "--ttl", strconv.Itoa(timeout / 1000), name},
		}
		p.Ready = func() error {
			if !strings.Contains(p.Log(), name+"/") {
				return errors.New("etcdctl has not printed its key")
			}
			return nil
		}
		return lock{p}
	}})
}

type lock struct{ process *servertest.Process }

func (l lock) Acquire(_, _ time.Duration) (bool, int64, error) {
	err := l.process.Start()
	return err == nil, 0, err
}

func (l lock) Unlock() error {
	if err := syscall.Kill(l.process.Pid(), syscall.SIGINT); err != nil {
		return err
	}
	if !testutil.Poll(func() bool { return !l.process.Running() }) {
		return errors.New("etcdctl did not exit")
	}
	return nil
}
