// Ticker runs a job every other second through each adapter's form without a schedule, and prints the
// adapter and the second of each run. It ends with its standard input.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/robfig/cron/v3"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/scheduler/cronlock"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

const spec = "*/2 * * * * *"

func main() {
	locks, err := holdfast.Open(context.Background(), os.Getenv("HOLDFAST_STORE"), nil)
	check(err)
	job := func(adapter string) func() {
		return func() { fmt.Println("ran", adapter, time.Now().Unix()/2) }
	}

	c := cron.New(cron.WithSeconds())
	_, err = c.AddJob(spec, cronlock.Wrap(locks, "robfig", nil, cron.FuncJob(job("robfig"))))
	check(err)
	s, err := gocron.NewScheduler(gocron.WithDistributedLocker(gocronlock.NewLocker(locks, nil)))
	check(err)
	_, err = s.NewJob(gocron.CronJob(spec, true), gocron.NewTask(job("gocron")), gocron.WithName("gocron"))
	check(err)

	c.Start()
	s.Start()
	_, err = io.Copy(io.Discard, os.Stdin)
	check(err)
	<-c.Stop().Done()
	check(s.Shutdown())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
