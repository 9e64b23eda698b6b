package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
)

type result struct {
	Refresh   time.Duration // to read the store and render the list
	Megabytes float64       // the peak resident size of the process
}

// measure prints a result as JSON.
func measure(ctx context.Context) error {
	client, err := holdfast.Open(ctx, *store, nil)
	if err != nil {
		return err
	}
	defer client.Close(ctx)

	// Redis lists a lock about a second after it was acquired. This also warms up.
	for began := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		if _, err = refresh(client); err == nil {
			break
		} else if time.Since(began) > time.Minute {
			return err
		}
	}
	times := make([]time.Duration, *rounds)
	for i := range times {
		if times[i], err = refresh(client); err != nil {
			return err
		}
	}
	slices.Sort(times)

	if err := keepPagesOpen(client); err != nil {
		return err
	}
	megabytes, err := peakMemory()
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result{times[len(times)/2], megabytes})
}

// refresh times the first page of a new console, which waits for a complete read of the store.
func refresh(client *holdfast.Client) (time.Duration, error) {
	began := time.Now()
	c, err := console.New(client, &console.Options{NoAuth: true})
	if err != nil {
		return 0, err
	}
	defer c.Close()
	page, err := get(c, "/")
	took := time.Since(began)
	if want := "of " + humanize.Comma(int64(*locks)) + " locks"; err == nil && !strings.Contains(page, want) {
		err = fmt.Errorf("the list does not say %q", want)
	}
	return took, err
}

// keepPagesOpen imitates 50 browsers, and a program that fetches all locks as JSON.
func keepPagesOpen(client *holdfast.Client) error {
	c, err := console.New(client, &console.Options{NoAuth: true})
	if err != nil {
		return err
	}
	defer c.Close()
	targets := []string{"/api/v1/locks"}
	for page := range 50 {
		targets = append(targets, fmt.Sprint("/?sort=-age&page=", page+1))
	}
	tick := time.Tick(2 * time.Second / time.Duration(len(targets)))
	for i, began := 0, time.Now(); time.Since(began) < *watch; i++ {
		if _, err := get(c, targets[i%len(targets)]); err != nil {
			return err
		}
		<-tick
	}
	return nil
}

func get(h http.Handler, target string) (string, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	if w.Code != http.StatusOK {
		return "", fmt.Errorf("%s has status %d", target, w.Code)
	}
	return w.Body.String(), nil
}

func peakMemory() (megabytes float64, err error) {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0, err
	}
	_, value, ok := strings.Cut(string(status), "VmHWM:")
	if !ok {
		return 0, errors.New("the kernel does not report the peak resident size")
	}
	var kibibytes float64
	_, err = fmt.Sscan(value, &kibibytes)
	return kibibytes * 1024 / 1e6, err
}
