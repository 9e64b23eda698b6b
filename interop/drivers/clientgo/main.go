// Command clientgo is the interop driver for the leader election of client-go. It is a module
// of its own, because client-go takes minutes to compile.
//
// Its arguments are a kubeconfig file, a namespace, LeaseDuration, RenewDeadline and RetryPeriod.
// The operation lock starts an elector, and unlock cancels it, with ReleaseOnCancel.
package main

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

type request struct {
	ID               int
	Op, Thread, Name string
}

var output sync.Mutex

func (r request) reply(fields map[string]any) {
	output.Lock()
	defer output.Unlock()
	fields["id"], fields["ok"], fields["at"] = r.ID, fields["error"] == nil, time.Now().UnixMilli()
	_ = json.NewEncoder(os.Stdout).Encode(fields)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func main() {
	config := must(clientcmd.BuildConfigFromFlags("", os.Args[1]))
	config.QPS = -1 // The default of 5 a second would hide the timing that the tests need.
	client := must(coordination.NewForConfig(config))
	var e *elector
	for input := json.NewDecoder(os.Stdin); ; {
		var r request
		if input.Decode(&r) != nil || r.Op == "exit" {
			return
		}
		switch r.Op {
		case "hello":
			r.reply(map[string]any{"value": map[string]any{"client": "client-go", "ops": []string{"lock", "unlock", "isheld"}}})
		case "lock":
			e = start(client, r)
		case "unlock":
			e.cancel()
			<-e.done
			r.reply(map[string]any{})
		case "isheld":
			term := e.term.Load()
			r.reply(map[string]any{"value": term != nil && (*term).Err() == nil})
		default:
			r.reply(map[string]any{"error": "unsupported"})
		}
	}
}

type elector struct {
	cancel context.CancelFunc
	done   chan struct{}
	term   atomic.Pointer[context.Context] // the context of the leader's work
}

// start replies to r when the elector leads.
func start(client coordination.LeasesGetter, r request) *elector {
	ctx, cancel := context.WithCancel(context.Background())
	e := &elector{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(e.done)
		leaderelection.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
			Lock: &resourcelock.LeaseLock{
				LeaseMeta:  metav1.ObjectMeta{Namespace: os.Args[2], Name: r.Name},
				Client:     client,
				LockConfig: resourcelock.ResourceLockConfig{Identity: "elector-" + r.Thread},
			},
			LeaseDuration:   must(time.ParseDuration(os.Args[3])),
			RenewDeadline:   must(time.ParseDuration(os.Args[4])),
			RetryPeriod:     must(time.ParseDuration(os.Args[5])),
			ReleaseOnCancel: true,
			Callbacks: leaderelection.LeaderCallbacks{
				OnStartedLeading: func(term context.Context) {
					e.term.Store(&term)
					r.reply(map[string]any{"value": true})
				},
				OnStoppedLeading: func() {},
			},
		})
	}()
	return e
}
