// Package shellquote quotes the commands that the terminal and the console show, so that users
// can paste them into a shell.
package shellquote

import (
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

var plainWord = lazyregexp.New(`^[\w./:@+-]+$`)

// Word quotes one argument, if it needs quotes.
func Word(word string) string {
	if plainWord().MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// Setting returns the line of s. Users run a line for redis-cli at its prompt or in a shell,
// and both accept single quotes. The line in s has none, because programs split it into words.
func Setting(s driver.Setting) string {
	if s.Where != "redis-cli" {
		return s.Line
	}
	words := strings.Split(s.Line, " ")
	for i, word := range words {
		words[i] = Word(word)
	}
	return strings.Join(words, " ")
}
