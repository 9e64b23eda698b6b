package usertext

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Decode converts a text file to UTF-8 without a byte order mark. UTF-16 that lacks the
// mark is recognized by the zero byte in its first character.
func Decode(s string) string {
	even := len(s) >= 2 && len(s)%2 == 0
	switch {
	case even && (s[:2] == "\xff\xfe" || s[1] == 0):
		s = decodeUTF16([]byte(s), binary.LittleEndian)
	case even && (s[:2] == "\xfe\xff" || s[0] == 0):
		s = decodeUTF16([]byte(s), binary.BigEndian)
	case !utf8.ValidString(s):
		s = decodeWindows1252([]byte(s))
	}
	return strings.TrimPrefix(s, "\ufeff")
}

func decodeUTF16(b []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = order.Uint16(b[2*i:])
	}
	return string(utf16.Decode(units))
}

// decodeWindows1252 decodes what Western editions of Windows call ANSI. It differs from
// Unicode only from 0x80 to 0x9F.
func decodeWindows1252(b []byte) string {
	special := []rune("€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008dŽ\u008f\u0090‘’“”•–—˜™š›œ\u009džŸ")
	runes := make([]rune, len(b))
	for i, c := range b {
		if runes[i] = rune(c); 0x80 <= c && c <= 0x9f {
			runes[i] = special[c-0x80]
		}
	}
	return string(runes)
}
