// Package epoch has the arithmetic of the fencing epoch, which lies above the bits of a store's token.
package epoch

import "strconv"

const shift = 53

// Add returns the fencing token for a store's token. The token 0, which means none, stays 0.
func Add(token int64, epoch uint8) int64 {
	if token == 0 {
		return 0
	}
	return token + int64(epoch)<<shift
}

// Of returns the epoch of a token.
func Of(token int64) int64 { return token >> shift }

// Strip returns the store's own token.
func Strip(token int64) int64 { return token & (1<<shift - 1) }

// Text returns a token in decimal if it is too large for a JSON number, and otherwise "".
func Text(token int64) string {
	if Of(token) == 0 {
		return ""
	}
	return strconv.FormatInt(token, 10)
}
