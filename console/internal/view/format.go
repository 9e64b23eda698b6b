package view

import (
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console/internal/snapshot"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/listing"
)

// Text spells out the characters of s that are invisible or would reorder other text, so that
// one name cannot pass for another. The templates escape HTML.
func Text(s string) string { return spellOut(s, "") }

// spellOut is like Text, but leaves the characters in keep as they are.
func spellOut(s, keep string) string {
	var b strings.Builder
	for _, r := range s {
		if unicode.IsGraphic(r) || strings.ContainsRune(keep, r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return b.String()
}

// brief is like Text, but cuts s to about the given width.
func brief(s string, width int) string { return Text(shorten(s, width)) }

// A scheduleText is a recorded schedule in two lines.
type scheduleText struct{ Expression, Zone string }

func splitSchedule(s string) scheduleText {
	if rest, ok := strings.CutPrefix(s, "CRON_TZ="); ok {
		if zone, expression, ok := strings.Cut(rest, " "); ok {
			return scheduleText{brief(expression, 80), brief(zone, 40)}
		}
	}
	return scheduleText{Expression: brief(s, 80)}
}

// sentence formats an error for a paragraph.
func sentence(err error) string {
	s := Text(err.Error())
	first, size := utf8.DecodeRuneInString(s)
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(s[size:], ".") + "."
}

func unreachable(err error) bool { return errors.Is(err, holdfast.ErrUnavailable) }

func refused(err error) bool { return errors.Is(err, holdfast.ErrRefused) }

// number formats n, which is not negative, as in 10,000.
func number(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", number(n/1000), n%1000)
}

func countOf(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return number(n) + " " + noun + "s"
}

func age(since, now time.Time) string {
	if since.IsZero() {
		return "–"
	}
	return duration.Brief(now.Sub(since))
}

// silence formats the time since the last renewal of a silent holder. It returns "" for any other.
func silence(since, now time.Time) string {
	if since.IsZero() {
		return ""
	}
	return age(since, now)
}

// left formats the time until a hold expires.
func left(until time.Time, session bool, now time.Time) string {
	switch {
	case session:
		return "session"
	case until.IsZero():
		return "no expiry"
	}
	return duration.Brief(until.Sub(now))
}

// clock returns an element that the script changes to the visitor's time zone.
func clock(t time.Time) template.HTML {
	t = t.UTC()
	return template.HTML(`<time datetime="` + t.Format(time.RFC3339) + `" title="` + t.Format(time.DateTime) + ` UTC">` + utc(t) + `</time>`)
}

// utc formats t in UTC, with the date unless it is today's.
func utc(t time.Time) string {
	if t = t.UTC(); t.Format(time.DateOnly) == time.Now().UTC().Format(time.DateOnly) {
		return t.Format("15:04:05 MST")
	}
	return t.Format("2006-01-02 15:04:05 MST")
}

// kindIn describes the way in which a client holds l.
func kindIn(l *snapshot.Lock, kind string, permits int) string {
	switch {
	case permits > 0:
		return countOf(permits, "permit")
	case kind == "mutex" && l.HeldForRecord():
		kind = l.Kind()
	}
	return listing.Kind(kind)
}

// An identity describes a client in two lines.
type identity struct{ What, Where string }

// who describes a holder, a waiter or a member of a deadlock.
func who(host string, pid int, program, label, owner string) identity {
	id := identity{What: Text(cmp.Or(label, program, "client "+owner))}
	var where []string
	if host != "" {
		where = append(where, Text(host))
	}
	if pid != 0 {
		where = append(where, "pid "+strconv.Itoa(pid))
	}
	id.Where = strings.Join(where, " · ")
	return id
}
