package worker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A Worker is the state of a worker process.
type Worker struct {
	URL    string
	Leases map[string]*holdfast.Lease // by name

	client *holdfast.Client
}

// A Handler gets the words that follow the name of its request, and returns the reply.
type Handler func(w *Worker, args []string) string

var handlers = map[string]Handler{
	// These take a name and a TTL.
	"lock": func(w *Worker, args []string) string { return w.acquire(args, (*holdfast.Mutex).Lock) },
	"try":  func(w *Worker, args []string) string { return w.acquire(args, (*holdfast.Mutex).TryLock) },
	// These take a name.
	"unlock": func(w *Worker, args []string) string { return Result(w.Leases[args[0]].Unlock()) },
	"check":  func(w *Worker, args []string) string { return Result(w.Leases[args[0]].Check()) },
	"alive":  func(w *Worker, args []string) string { return Result(w.Leases[args[0]].Context().Err()) },

	"connect": func(w *Worker, _ []string) string { w.Client(); return "ok" },
	"close":   func(w *Worker, _ []string) string { return Result(w.Client().Close(context.Background())) },
	"pid":     func(*Worker, []string) string { return strconv.Itoa(os.Getpid()) },
}

// Register adds a request. Call it from an init function.
func Register(name string, h Handler) { handlers[name] = h }

// Main serves requests and exits if this process is a worker. Call it first in TestMain.
func Main() {
	w := &Worker{URL: os.Getenv(Env), Leases: map[string]*holdfast.Lease{}}
	if w.URL == "" {
		return
	}
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		words := strings.Fields(in.Text())
		fmt.Println(handlers[words[0]](w, words[1:]))
	}
	os.Exit(0)
}

// Client returns the worker's client, which the first call opens. All workers have the same label.
func (w *Worker) Client() *holdfast.Client {
	if w.client == nil {
		w.client = Must(holdfast.Open(context.Background(), w.URL, &holdfast.Options{Label: "same label"}))
	}
	return w.client
}

func (w *Worker) acquire(args []string, call func(*holdfast.Mutex, context.Context) (*holdfast.Lease, error)) string {
	l, err := call(w.Client().Mutex(args[0], &holdfast.MutexOptions{TTL: Must(time.ParseDuration(args[1]))}), context.Background())
	if err == nil {
		w.Leases[args[0]] = l
	}
	return Result(err)
}

// Must returns v, or ends the worker with the error.
func Must[T any](v T, err error) T {
	if err != nil {
		log.Fatal("worker: ", err)
	}
	return v
}

// Result returns "ok", or one of "lost", "held" and "error" followed by the error's text.
func Result(err error) string {
	word := "error"
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, holdfast.ErrLost), errors.Is(err, context.Canceled):
		word = "lost"
	case errors.Is(err, holdfast.ErrHeld):
		word = "held"
	}
	return word + " " + strings.ReplaceAll(err.Error(), "\n", " ")
}
