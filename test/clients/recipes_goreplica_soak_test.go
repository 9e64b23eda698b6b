//go:build soak && unix

package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
)

// This file is a service around the Go recipes, like those in testdata/recipes.

// goReplicaVariable makes TestRecipesWorkInSeveralProcesses run that service.
const goReplicaVariable = "HOLDFAST_TEST_REPLICA"

// replicaLocks is the client of that service, for work that takes a lock itself.
var replicaLocks *holdfast.Client

func serveGoRecipes() error {
	locks, err := holdfast.Open(context.Background(), os.Getenv("HOLDFAST_STORE"), &holdfast.Options{NoPing: true})
	if err != nil {
		return err
	}
	replicaLocks = locks
	mux := http.NewServeMux()
	for path, limit := range map[string]time.Duration{"/chats": 5 * time.Minute, "/brief/chats": briefHold} {
		mux.HandleFunc(path+"/{id}", func(w http.ResponseWriter, r *http.Request) {
			id, _ := strconv.Atoi(r.PathValue("id"))
			chat(w, r, locks, id, limit)
		})
	}
	mux.HandleFunc("/{recipe}", func(w http.ResponseWriter, r *http.Request) {
		result, err := callGoRecipe(r.Context(), locks, r.PathValue("recipe"))
		switch {
		case errors.Is(err, holdfast.ErrUnavailable):
			fmt.Fprint(w, "UnavailableError")
		case err != nil:
			fmt.Fprint(w, err)
		default:
			fmt.Fprint(w, cmp.Or(result, "done"))
		}
	})
	return http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), mux)
}

func callGoRecipe(ctx context.Context, locks *holdfast.Client, recipe string) (string, error) {
	switch recipe {
	case "credit":
		return "", addCredit(ctx, locks, os.Getenv("EMAIL"), 1)
	case "submit":
		status, err := submit(ctx, locks, 7)
		return strconv.Itoa(status), err
	case "import":
		return "", importUnlessRunning(ctx, locks)
	case "poll":
		return "", pollIfDue(ctx, locks, pollPeriod)
	case "ensure":
		entry, err := ensure(ctx, locks, "lock:entry", readEntry, buildEntry)
		if err != nil {
			return "", err
		}
		return strconv.Itoa(*entry), nil
	case "migrate":
		return "", migrate(ctx, locks)
	case "preview":
		return "", preview(ctx, locks, 7)
	}
	return "", errors.New("unknown recipe")
}

func askBackend(path string) (int, error) {
	_, body, err := fetch(os.Getenv("BACKEND") + path)
	if err != nil {
		return 0, err
	}
	if body == "failed" {
		return 0, errors.New(body)
	}
	return strconv.Atoi(body)
}

func tellBackend(path string) error {
	_, err := askBackend(path)
	return err
}

// workWithInnerLock does the work, and then asks for the lock that the backend names.
func workWithInnerLock(ctx context.Context) error {
	if err := tellBackend("/work"); err != nil {
		return err
	}
	_, name, err := fetch(os.Getenv("BACKEND") + "/inner")
	if name == "" {
		return err
	}
	return replicaLocks.TryDo(ctx, name, func(context.Context, *holdfast.Lease) error { return nil })
}

func readCredit(context.Context, string) (int, error) { return askBackend("/read") }
func writeCredit(_ context.Context, _ string, credit int) error {
	return tellBackend(fmt.Sprint("/write/", credit))
}
func placeOrder(ctx context.Context, _ int) error  { return workWithInnerLock(ctx) }
func importOrders(ctx context.Context) error       { return workWithInnerLock(ctx) }
func pollFeed(ctx context.Context) error           { return workWithInnerLock(ctx) }
func applyPendingMigrations(context.Context) error { return tellBackend("/build-if-missing") }
func renderIfMissing(context.Context, int) error   { return tellBackend("/build-if-missing") }

func readEntry(context.Context) (*int, error) {
	entry, err := askBackend("/read")
	if entry == 0 {
		return nil, err
	}
	return &entry, nil
}

func buildEntry(context.Context) (*int, error) {
	entry, err := askBackend("/build")
	return &entry, err
}

func writeAnswer(ctx context.Context, w http.ResponseWriter, id int) (err error) {
	defer func() { err = errors.Join(err, tellBackend(fmt.Sprint("/closed/", id))) }()
	turns, err := askBackend("/read")
	if err != nil {
		return err
	}
	fmt.Fprint(w, "hello")
	if err := http.NewResponseController(w).Flush(); err != nil {
		return err
	}
	for id == endlessChat {
		if _, err := fmt.Fprint(w, strings.Repeat(".", 65536)); err != nil {
			return err
		}
		time.Sleep(time.Millisecond)
	}
	return writeCredit(ctx, "", turns+1)
}
