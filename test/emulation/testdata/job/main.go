// Job is the command that the emulated runs start.
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

func main() {
	switch args := os.Args[2:]; os.Args[1] {
	case "increment":
		increment(args[0])
	case "hold":
		hold(args[0])
	case "spawn":
		check(exec.Command(os.Args[0], args...).Run())
	case "exit":
		code, err := strconv.Atoi(args[0])
		check(err)
		os.Exit(code)
	case "quote":
		fmt.Printf("%q\n", args)
	case "now":
		fmt.Println(time.Now().Unix())
	default:
		log.Fatalf("unknown job %q", os.Args[1])
	}
}

// increment updates a file with a count and the last token, and fails unless the token has grown.
func increment(path string) {
	token, err := strconv.ParseInt(os.Getenv("HOLDFAST_TOKEN"), 10, 64)
	check(err)
	text, err := os.ReadFile(path)
	check(err)
	var count, last int64
	_, err = fmt.Sscan(string(text), &count, &last)
	check(err)
	if token <= last {
		log.Fatalf("token %d follows %d", token, last)
	}
	time.Sleep(50 * time.Millisecond) // Without a lock, updates would be lost.
	check(os.WriteFile(path, fmt.Appendln(nil, count+1, token), 0o600))
}

// hold sends its token to the test, and runs until it is killed or the test disconnects.
func hold(addr string) {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM)
	conn, err := net.Dial("tcp", addr)
	check(err)
	fmt.Fprintln(conn, os.Getenv("HOLDFAST_TOKEN"))
	_, _ = io.Copy(io.Discard, conn)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
