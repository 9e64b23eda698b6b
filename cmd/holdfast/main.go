// Holdfast runs a command under a distributed lock:
//
//	holdfast run nightly-report -- ./report.sh
//
// Run "holdfast help" for the commands and their flags.
//
// # Programs that cannot start
//
// If one machine cannot start a scheduled job, another machine runs the tick. But a shell that
// starts and then fails has made an attempt. So if a crontab's command is one program with a
// path, holdfast cron checks that program first.
//
// # Jobs on Windows
//
//   - holdfast cron does not run on Windows, apart from --check.
//   - Holdfast supplies echo. For other built-in commands and for shell syntax, use -- cmd /C
//     COMMAND; -c is not available.
//   - The arguments of a .bat or .cmd file are quoted for cmd.exe. A line break or a second % is
//     an error, because quotes do not protect them.
//   - A job gets Ctrl-Break in place of SIGTERM. The run waits for the processes that the job leaves
//     on its console, and then kills any others.
package main

import (
	"os"
	"runtime/debug"
	"time"
	_ "time/tzdata" // for --schedule in a container without zone files

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cli"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
)

func main() {
	connect.HideSecrets()
	if len(os.Args) > 1 && os.Args[1] == "run" && os.Getenv("GOGC") == "" {
		delayFirstCollection()
	}
	os.Exit(cli.Main(os.Args))
}

// delayFirstCollection spares a short run its only garbage collection, which takes about 2 ms.
// The init functions of the stores' clients leave the heap just below the first trigger.
func delayFirstCollection() {
	usual := debug.SetGCPercent(200)
	time.AfterFunc(time.Second, func() { debug.SetGCPercent(usual) })
}
