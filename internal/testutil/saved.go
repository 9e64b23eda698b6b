package testutil

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

func encodeUTF16(s string, order binary.ByteOrder) string {
	b, _ := binary.Append(nil, order, utf16.Encode([]rune(s)))
	return string(b)
}

// SavedForms returns a text as various editors save it.
func SavedForms(text string) map[string]string {
	endings := func(s string) string { return strings.ReplaceAll(text, "\n", s) }
	return map[string]string{
		"crlf":           endings("\r\n"),
		"cr":             endings("\r"),
		"bom":            "\ufeff" + text,
		"utf16le":        encodeUTF16("\ufeff"+endings("\r\n"), binary.LittleEndian),
		"utf16be":        encodeUTF16("\ufeff"+text, binary.BigEndian),
		"no-newline":     strings.TrimSpace(text),
		"trailing-space": endings(" \t\n"),
		"indented":       "  " + endings("\n  "),
		"blank-lines":    "\n" + text + "  \n\n",
	}
}

// OtherEncodings returns a text with an é in encodings that Holdfast refuses.
func OtherEncodings(text string) map[string]string {
	utf32, _ := binary.Append(nil, binary.LittleEndian, []rune("\ufeff"+text))
	return map[string]string{
		"windows-1252":   strings.NewReplacer("é", "\xe9", "€", "\x80").Replace(text),
		"utf16le-no-bom": encodeUTF16(text, binary.LittleEndian),
		"utf16be-no-bom": encodeUTF16(text, binary.BigEndian),
		"utf32":          string(utf32),
	}
}
