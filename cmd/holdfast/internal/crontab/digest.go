package crontab

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// Digest identifies the names, schedules and flags of the jobs, in any order. It leaves out their
// commands and variables, because it would confirm a guessed password.
func Digest(jobs []*Job) string {
	lines, flags := make([]string, len(jobs)), map[string][]string{}
	for i, job := range jobs {
		options := fmt.Sprint(job.Options) // Most jobs share them, and Args is slow.
		if _, known := flags[options]; !known {
			flags[options] = job.Args(jobFlags...)
		}
		lines[i] = fmt.Sprintf("%q %q %q\n", job.Name, job.Schedule, flags[options])
	}
	slices.Sort(lines)
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(lines, ""))))
}
