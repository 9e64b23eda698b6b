// Package argtext recognizes store URLs, handles and passwords in arguments that were meant
// to be something else, and shortens such arguments so that messages reveal no secret.
package argtext

import (
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// IsInvisible reports whether r is white space or has no glyph.
func IsInvisible(r rune) bool {
	return unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point)
}

// IsBlank reports whether s has no visible character.
func IsBlank(s string) bool { return strings.TrimFunc(s, IsInvisible) == "" }

// IsStoreURL reports whether s is evidently meant as the URL of a store. Lock names
// often contain colons, so redis:migrate and sqlite:vacuum are not.
func IsStoreURL(s string) bool {
	_, rest, _ := strings.Cut(usertext.Clean(s), ":")
	if storeurl.Lookup(s).Embedded && (rest == "" || strings.HasPrefix(strings.TrimLeft(rest, ".~"), "/")) {
		return true
	}
	return storeurl.IsStoreURL(s)
}

// IsHandle reports whether s is a handle from "holdfast acquire".
func IsHandle(s string) bool { return holdfast.Handle(s).Name() != "" }

// HasHandle reports whether s contains a handle, which may be damaged.
func HasHandle(s string) bool { return handleForm().MatchString(s) }

var handleForm = lazyregexp.New(`hf1_[\w-]{16}`)
